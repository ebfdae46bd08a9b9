package io.reactivelock.redis;

import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One request that carries lock commands. The call is also the request's arguments: it encodes itself straight into the
 * connection's buffer, because Lettuce's own arguments cost several objects each.
 */
abstract class RedisCall extends CommandArgs<String, String> {
    static final byte[] EMPTY = {};
    private static final int CRLF = '\r' << 8 | '\n';

    /** Counts the commands that are not cancelled, plus one until the call is sent. */
    private final AtomicInteger interested = new AtomicInteger(1);

    private @Nullable AsyncCommand<String, String, String> call;
    private volatile @Nullable StatefulConnection<String, String> connection;
    private volatile boolean written;

    RedisCall() {
        super(StringCodec.UTF8);
    }

    abstract CommandType type();

    /** Returns the codec of the reply. */
    abstract StringCodec replyCodec();

    abstract void writeTo(ByteBuf out);

    /** Gives each command its result. */
    abstract void complete(String reply);

    abstract void fail(Throwable error);

    /** Tells each command that it may have run without a reply. */
    abstract void markUnanswered();

    /** Hands the call to Lettuce, which throws if its client was shut down. Returns the pending reply. */
    final AsyncCommand<String, String, String> send(StatefulConnection<String, String> target) {
        connection = target;
        AsyncCommand<String, String, String> sent =
                RedisScript.dispatch(target, type(), this, replyCodec(), this::markUnanswered);
        call = sent;
        loseInterest();
        return sent;
    }

    /** Returns the connection that the call was sent on. */
    final StatefulConnection<String, String> connection() {
        return Objects.requireNonNull(connection, "connection");
    }

    /** Returns true once no later call of any thread can overtake this one. */
    final boolean isWritten() {
        return written || (call != null && call.isDone());
    }

    final void gainInterest() {
        interested.incrementAndGet();
    }

    /** Withdraws the call from Lettuce's queue once all of its commands are cancelled. (A3) */
    final void loseInterest() {
        if (interested.decrementAndGet() == 0 && call != null) {
            call.cancel();
        }
    }

    /** Encodes the arguments. Lettuce calls this again if it repeats the call after a reconnect. */
    @Override
    public final void encode(ByteBuf out) {
        writeTo(out);
        written = true;
    }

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
