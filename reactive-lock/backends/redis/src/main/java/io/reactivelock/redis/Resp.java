package io.reactivelock.redis;

import io.netty.buffer.ByteBuf;

/** Writes arguments in the protocol of Redis, without an object for each. */
final class Resp {

    static final byte[] EMPTY = {};
    private static final int CRLF = '\r' << 8 | '\n';

    private Resp() {}

    /** Writes a bulk string of the Redis protocol: {@code $<length>\r\n<bytes>\r\n}. */
    static void writeString(ByteBuf out, byte[] stem, byte[] suffix) {
        writeLength(out, stem.length + suffix.length);
        writeRest(out, stem, suffix);
    }

    /** Skips empty parts, because the buffer checks its bounds and its reference count at every write. */
    static void writeRest(ByteBuf out, byte[] first, byte[] second) {
        if (first.length > 0) {
            out.writeBytes(first);
        }
        if (second.length > 0) {
            out.writeBytes(second);
        }
        out.writeShort(CRLF);
    }

    static void writeNumber(ByteBuf out, int number) {
        int digits = 1;
        for (int rest = number; rest >= 10; rest /= 10) {
            digits++;
        }
        writeLength(out, digits);
        writeDigits(out, number);
        out.writeShort(CRLF);
    }

    static void writeLength(ByteBuf out, int length) {
        out.writeByte('$');
        writeDigits(out, length);
        out.writeShort(CRLF);
    }

    private static void writeDigits(ByteBuf out, int number) {
        if (number >= 10) {
            writeDigits(out, number / 10);
        }
        out.writeByte('0' + number % 10);
    }
}
