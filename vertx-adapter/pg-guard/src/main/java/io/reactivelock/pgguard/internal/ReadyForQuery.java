package io.reactivelock.pgguard.internal;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.reactivelock.fencing.internal.session.SqlSession;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of the transaction from the last message of each PostgreSQL reply. The client drops that state, and a
 * question to the server would cost each {@code update} a second statement.
 *
 * @see <a href="https://www.postgresql.org/docs/current/protocol-message-formats.html">PostgreSQL: Message Formats</a>
 */
final class ReadyForQuery extends ChannelInboundHandlerAdapter {
    private static final String NAME = "fencing-guard";

    /** The message's type Z and its length 5. One byte with the state follows. */
    private static final long HEADER = 0x5A_00_00_00_05L;

    private static final int LENGTH = 6;

    private volatile long lastBytes;

    /** Returns the connection's reader, and adds it ahead of the client's decoder at the first use. */
    static @Nullable ReadyForQuery of(ChannelPipeline pipeline) {
        if (pipeline.get(NAME) instanceof ReadyForQuery known) {
            return known;
        }
        ReadyForQuery reader = new ReadyForQuery();
        return ClientInternals.addBeforeDecoder(pipeline, NAME, reader) ? reader : null;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof ByteBuf bytes) {
            long last = lastBytes;
            for (int i = Math.max(bytes.readerIndex(), bytes.writerIndex() - LENGTH); i < bytes.writerIndex(); i++) {
                last = (last << Byte.SIZE | bytes.getUnsignedByte(i)) & 0xFFFF_FFFF_FFFFL;
            }
            lastBytes = last;
        }
        context.fireChannelRead(message);
    }

    /** Returns {@code UNKNOWN} before the first reply, and after a message that the server sends by itself. */
    SqlSession.State state() {
        long last = lastBytes;
        if (last >>> Byte.SIZE != HEADER) {
            return SqlSession.State.UNKNOWN;
        }
        return (byte) last == 'I' ? SqlSession.State.AUTO_COMMIT : SqlSession.State.OPEN;
    }
}
