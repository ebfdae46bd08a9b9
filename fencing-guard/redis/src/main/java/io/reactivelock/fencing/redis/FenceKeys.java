package io.reactivelock.fencing.redis;

/**
 * The keys that the guard stores beside a user's key. Released guards have fixed the name of the fence, so two cases
 * need a rule: {@code a} and <code>{a}</code> have the same fence, and the fence of <code>a&#125;b</code> has another
 * slot than its key.
 */
final class FenceKeys {
    private FenceKeys() {}

    static String fence(String key) {
        return hasHashTag(key) ? "fence:" + key : "fence:{" + key + "}";
    }

    /** Returns the key that marks a shared fence as the fence of the key in braces. */
    static String marker(String key) {
        return fence(key) + ":fence-of-braced-key";
    }

    /** Returns whether the key without its outer braces has the same fence. */
    static boolean isBraced(String key) {
        return hasHashTag(key)
                && key.startsWith("{")
                && key.endsWith("}")
                && !hasHashTag(key.substring(1, key.length() - 1));
    }

    /** Redis hashes the text in the first braces, or else the whole key. */
    static boolean hasHashTag(String key) {
        int open = key.indexOf('{');
        return open >= 0 && key.indexOf('}', open) > open + 1;
    }
}
