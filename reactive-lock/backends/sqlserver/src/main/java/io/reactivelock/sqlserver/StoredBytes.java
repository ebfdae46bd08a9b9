package io.reactivelock.sqlserver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.Holder;
import java.nio.ByteBuffer;

/** Converts names and holders to and from their binary columns. */
final class StoredBytes {
    private StoredBytes() {}

    static byte[] bytes(String name) {
        return name.getBytes(UTF_8);
    }

    static byte[] bytes(Holder holder) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(holder.high())
                .putLong(holder.low())
                .array();
    }

    /** Returns the lowest name from a text on. No name is empty, or starts with a zero byte. */
    static byte[] from(String first) {
        return first.isEmpty() ? new byte[] {0} : bytes(first);
    }

    static String name(ByteBuffer bytes) {
        return UTF_8.decode(bytes).toString();
    }

    static Holder holder(ByteBuffer bytes) {
        return new Holder(bytes.getLong(), bytes.getLong());
    }
}
