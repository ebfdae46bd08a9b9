package io.reactivelock.integration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.shared.internal.Sha256;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.UUID;

/**
 * A registry's key and its lock name. The mapping is a stored format: all versions must derive the same name.
 *
 * @param text the key as a previous registry gets it
 * @param name the lock name
 */
record LockKey(String text, String name) {
    private static final int MAX_NAME_BYTES = 512;
    private static final String HASHED = "#";
    private static final int MAX_PREFIX_BYTES = MAX_NAME_BYTES - (":" + HASHED).length() - 64;

    static void requirePrefix(String prefix) {
        int bytes = prefix.getBytes(UTF_8).length;
        if (bytes > MAX_PREFIX_BYTES) {
            throw new IllegalArgumentException(
                    "a prefix must have at most " + MAX_PREFIX_BYTES + " bytes of UTF-8, but had " + bytes);
        }
    }

    /** Returns the start of all lock names of a registry. */
    static String start(String prefix) {
        return prefix + ':';
    }

    static LockKey of(String prefix, Object key) {
        String text = textOf(Objects.requireNonNull(key, "lockKey"));
        String plain = start(prefix) + text;
        // A key that looks like a hash is hashed too, so that it cannot share the lock of another key.
        boolean fits = !text.startsWith(HASHED) && isLockName(plain);
        return new LockKey(text, fits ? plain : start(prefix) + HASHED + sha256(text));
    }

    private static String textOf(Object key) {
        if (key instanceof Enum<?> constant) {
            return constant.name();
        }
        if (key instanceof CharSequence
                || key instanceof UUID
                || key instanceof Number
                || key instanceof Character
                || key instanceof Boolean) {
            return key.toString();
        }
        throw new IllegalArgumentException(
                "a lock key must be a string, UUID, number, enum constant, character or boolean, but was a "
                        + key.getClass().getName() + "; pass a text that is equal on all instances");
    }

    private static boolean isLockName(String name) {
        return name.length() <= MAX_NAME_BYTES
                && name.getBytes(UTF_8).length <= MAX_NAME_BYTES
                && name.codePoints()
                        .noneMatch(point ->
                                Character.isISOControl(point) || Character.getType(point) == Character.SURROGATE);
    }

    /** Hashes the UTF-16 units, because an encoder would turn all unpaired surrogates into the same byte. */
    private static String sha256(String text) {
        ByteBuffer units = ByteBuffer.allocate(text.length() * Character.BYTES);
        units.asCharBuffer().put(text);
        return HexFormat.of().formatHex(Sha256.newDigest().digest(units.array()));
    }
}
