package io.reactivelock.internal;

import io.reactivelock.shared.internal.framework.InvalidKeyException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The rules for lock names. */
public final class LockName {
    static final int MAX_BYTES = 512;

    private LockName() {}

    public static String require(String name) {
        Objects.requireNonNull(name, "lock name");
        if (name.isEmpty()) {
            throw new InvalidKeyException("a lock name must have 1 to " + MAX_BYTES + " bytes of UTF-8, but was empty");
        }
        for (int i = 0; i < name.length(); i = name.offsetByCodePoints(i, 1)) {
            int point = name.codePointAt(i);
            if (Character.isISOControl(point)) {
                throw new InvalidKeyException("a lock name must have no control characters, but had one at index " + i);
            }
            // An encoder would replace an unpaired surrogate, and two names would share a lock.
            if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                throw new InvalidKeyException(
                        "a lock name must be valid Unicode, but had an unpaired surrogate at index " + i);
            }
        }
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_BYTES) {
            throw new InvalidKeyException(
                    "a lock name must have 1 to " + MAX_BYTES + " bytes of UTF-8, but had " + bytes);
        }
        return name;
    }
}
