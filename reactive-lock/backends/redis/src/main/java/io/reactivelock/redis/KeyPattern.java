package io.reactivelock.redis;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One kind of key that {@link ScriptKeys#key} builds, for the way back from keys to lock names. */
record KeyPattern(String keyPrefix, String suffix) {
    private static final Pattern GLOB_CHARACTER = Pattern.compile("[*?\\[\\]\\\\]");

    /** Returns the SCAN pattern for the names with this start. The key prefix and the suffix are not escaped. */
    String glob(String namePrefix) {
        Matcher start = GLOB_CHARACTER.matcher(ScriptKeys.tag(namePrefix));
        return keyPrefix + ":{" + start.replaceAll("\\\\$0") + "*}" + suffix;
    }

    /** Returns the lock name of a key that matches a {@link #glob}, or null if no name has this key. */
    @Nullable
    String name(String key) {
        String tag = key.substring(keyPrefix.length() + 2, key.length() - suffix.length() - 1);
        String name = tag.replace("%7D", "}").replace("%25", "%");
        return !name.isEmpty() && ScriptKeys.tag(name).equals(tag) ? name : null;
    }
}
