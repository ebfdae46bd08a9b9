package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import io.reactivelock.Holder;
import io.reactivelock.redis.LockCommand.Pending;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A cheaper call for one attempt on a free lock. It has the same effect as {@code lock.lua}, or the
 * server declines it with nil or an error reply. The command then needs {@code lock.lua}.
 */
final class Shortcut extends RedisCall {
    /** The length of the token at the start of the reply. */
    private static final int TOKEN_END = 16;

    /** A stored value has binary parts. This codec keeps one character per byte. */
    private static final StringCodec BYTES = new StringCodec(ISO_8859_1);

    private static final byte[] ONE_KEY = ScriptFormat.bytes("1");

    final Pending<?> pending;
    private final CommandType type;
    private final byte[][] arguments;
    private volatile boolean declined;

    private Shortcut(Pending<?> pending, CommandType type, byte[]... arguments) {
        this.pending = pending;
        this.type = type;
        this.arguments = arguments;
    }

    /** Creates a call of {@code free-lock.lua}. Its reply is the stored value. */
    static Shortcut attempt(Pending<?> pending, Holder holder, RedisScript script, boolean byDigest) {
        LockCommand<?> command = pending.command;
        byte[] retention = command.template.argument;
        byte[] holderAndRetention = ByteBuffer.allocate(2 * Long.BYTES + retention.length)
                .putLong(holder.high())
                .putLong(holder.low())
                .put(retention)
                .array();
        return new Shortcut(
                pending,
                byDigest ? CommandType.EVALSHA : CommandType.EVAL,
                byDigest ? script.digest : script.text,
                ONE_KEY,
                command.key,
                holderAndRetention,
                command.template.expiry);
    }

    boolean sharesLockWith(Pending<?> other) {
        return Arrays.equals(pending.command.key, other.command.key);
    }

    void decline() {
        declined = true;
    }

    boolean isDeclined() {
        return declined;
    }

    @Override
    CommandType type() {
        return type;
    }

    @Override
    StringCodec replyCodec() {
        return BYTES;
    }

    /** Gives the command the line that {@code lock.lua} would have answered. */
    @Override
    void complete(String reply) {
        pending.complete(reply, 0, TOKEN_END);
    }

    @Override
    void fail(Throwable error) {
        pending.fail(error);
    }

    @Override
    void markUnanswered() {
        pending.markUnanswered();
    }

    /** A Cluster client routes the call by this key. */
    @Override
    public ByteBuffer getFirstEncodedKey() {
        return ByteBuffer.wrap(pending.command.key);
    }

    @Override
    public int count() {
        return arguments.length;
    }

    @Override
    void writeTo(ByteBuf out) {
        for (byte[] argument : arguments) {
            writeString(out, argument, EMPTY);
        }
    }
}
