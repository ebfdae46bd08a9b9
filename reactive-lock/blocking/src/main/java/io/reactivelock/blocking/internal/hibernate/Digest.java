package io.reactivelock.blocking.internal.hibernate;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.CharBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Stands for a long text or byte array in the history, by its length and two checksums. The history outlives an entity
 * by one garbage collection, which would otherwise copy every value that any request has read.
 */
record Digest(int length, int crc32, int crc32c) {
    private static final int MIN_LENGTH = 64;
    private static final int CHUNK = 256;

    /** Returns any other value unchanged. */
    static @Nullable Object of(@Nullable Object value) {
        return switch (value) {
            case String text when text.length() >= MIN_LENGTH -> ofText(text, text.length());
            case byte[] bytes
            when bytes.length >= MIN_LENGTH ->
                new Checksums().add(bytes, bytes.length).digest(bytes.length);
            case null, default -> value;
        };
    }

    /** Optionally ignores the spaces that a column may have appended to a text. */
    boolean matches(@Nullable Object value, boolean mayBePadded) {
        if (mayBePadded && value instanceof String text && text.length() > length) {
            return text.substring(length).isBlank() && equals(ofText(text, length));
        }
        return equals(of(value));
    }

    /** Works in chunks, because a copy of the whole text would cause further collections. */
    private static Digest ofText(String text, int length) {
        char[] chunk = new char[Math.min(length, CHUNK)];
        ByteBuffer bytes = ByteBuffer.allocate(chunk.length * Character.BYTES).order(ByteOrder.nativeOrder());
        CharBuffer view = bytes.asCharBuffer();
        Checksums sums = new Checksums();
        for (int start = 0; start < length; start += CHUNK) {
            int count = Math.min(CHUNK, length - start);
            text.getChars(start, start + count, chunk, 0);
            view.put(0, chunk, 0, count);
            sums.add(bytes.array(), count * Character.BYTES);
        }
        return sums.digest(length);
    }

    /** Their polynomials have no common factor, so together they are as strong as one checksum of 64 bits. */
    private static final class Checksums {
        private final CRC32 first = new CRC32();
        private final CRC32C second = new CRC32C();

        Checksums add(byte[] bytes, int count) {
            first.update(bytes, 0, count);
            second.update(bytes, 0, count);
            return this;
        }

        Digest digest(int length) {
            return new Digest(length, (int) first.getValue(), (int) second.getValue());
        }
    }
}
