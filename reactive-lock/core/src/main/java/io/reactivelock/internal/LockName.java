package io.reactivelock.internal;

import io.reactivelock.shared.internal.framework.InvalidKeyException;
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
        for (int i = 0; i < name.length(); i++) {
            if (Character.isISOControl(name.charAt(i))) {
                throw new InvalidKeyException("a lock name must have no control characters, but had one at index " + i);
            }
        }
        int bytes = utf8Length(name);
        if (bytes > MAX_BYTES) {
            throw new InvalidKeyException(
                    "a lock name must have 1 to " + MAX_BYTES + " bytes of UTF-8, but had " + bytes);
        }
        return name;
    }

    /** Rejects an unpaired surrogate: {@code String.getBytes} would replace it, and two names would share a lock. */
    private static int utf8Length(String name) {
        int bytes = 0;
        for (int i = 0; i < name.length(); i++) {
            int point = name.codePointAt(i);
            if (point < 0x80) {
                bytes++;
            } else if (point < 0x800) {
                bytes += 2;
            } else if (point >= Character.MIN_SUPPLEMENTARY_CODE_POINT) {
                bytes += 4;
                i++; // skips the low surrogate
            } else if (Character.isSurrogate((char) point)) {
                throw new InvalidKeyException(
                        "a lock name must be valid Unicode, but had an unpaired surrogate at index " + i);
            } else {
                bytes += 3;
            }
        }
        return bytes;
    }
}
