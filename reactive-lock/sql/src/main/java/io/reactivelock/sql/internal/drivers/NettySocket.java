package io.reactivelock.sql.internal.drivers;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import reactor.netty.DisposableChannel;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The socket of an R2DBC or Vert.x connection, which is a Netty channel. The guard and the lock backends use it to
 * detect and close a dead connection. Any thread may call it, because changes to the channel are queued on its event
 * loop. They may therefore take effect after the method has returned.
 *
 * <p>The handler that counts bytes is installed only when a count is first requested, either for a slow call or by
 * the R2DBC guard's {@code RowWindow}, which estimates the size of an auto-commit query's rows.
 */
public final class NettySocket implements DriverSocket {

    private static final Logger LOG = Loggers.getLogger(NettySocket.class);
    private static final AttributeKey<NettySocket> KEY = AttributeKey.valueOf(NettySocket.class, "wire");

    /** The prefixes of the options of Netty's native transports, whose classes may be missing. */
    private static final List<String> TRANSPORTS =
            List.of("io.netty.channel.epoll.EpollChannelOption#", "io.netty.channel.uring.IoUringChannelOption#");

    private final Channel channel;
    private final AtomicBoolean isSampling = new AtomicBoolean();
    private final AtomicLong changes = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private volatile boolean isCounting;

    // Confined to the channel's event loop
    private long unsent;

    private NettySocket(Channel channel) {
        this.channel = channel;
    }

    /** Returns the channel's only instance, which the first call creates and stores in a channel attribute. */
    public static DriverSocket of(Channel channel) {
        Attribute<NettySocket> attribute = channel.attr(KEY);
        NettySocket created = new NettySocket(channel);
        return Objects.requireNonNullElse(attribute.setIfAbsent(created), created);
    }

    /** Returns the socket of a Reactor Netty connection, which all supported R2DBC drivers use, or null for null. */
    static @Nullable DriverSocket ofReactor(@Nullable Object connection) {
        return connection == null ? null : of(((DisposableChannel) connection).channel());
    }

    /**
     * Returns the activity counter, and schedules the next sample. If the previous sample has not run yet, the event
     * loop is assumed to be blocked. That counts as activity, because a reply may be waiting to be read.
     */
    @Override
    public long traffic() {
        if (!isSampling.compareAndSet(false, true)) {
            return changes.incrementAndGet();
        }
        onEventLoop(this::sample);
        return changes.get();
    }

    /**
     * Returns the number of bytes received since counting began. The first call of this method or of {@link #traffic}
     * starts the counting asynchronously, and it continues across borrowers until the channel closes.
     */
    public long receivedBytes() {
        if (!isCounting) {
            onEventLoop(this::startCounting);
        }
        return received.get();
    }

    private void startCounting() {
        if (!isCounting && channel.isOpen()) {
            isCounting = true;
            channel.pipeline().addFirst(new InboundCounter());
        }
    }

    /** Counts a change in the number of unsent bytes as activity, so that a long upload does not look dead. */
    private void sample() {
        startCounting();
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        long pending = buffer == null ? 0 : buffer.totalPendingWriteBytes() - buffer.currentProgress();
        if (pending != unsent) {
            unsent = pending;
            changes.incrementAndGet();
        }
        isSampling.set(false);
    }

    @Override
    public Optional<Ports> ports() {
        return Ports.of(channel.localAddress(), channel.remoteAddress());
    }

    @Override
    public Runnable keepAlive() {
        List<Runnable> undo = new ArrayList<>();
        onEventLoop(() -> {
            set(ChannelOption.SO_KEEPALIVE, true).ifPresent(undo::add);
            for (KeepAliveOption setting : KeepAliveOption.values()) {
                setting.jdkOption()
                        .flatMap(option -> set(NioChannelOption.of(option), setting.value))
                        .ifPresent(undo::add);
                for (String transport : TRANSPORTS) {
                    set(ChannelOption.<Integer>valueOf(transport + setting.nativeName), setting.value)
                            .ifPresent(undo::add);
                }
            }
        });
        return () -> onEventLoop(() -> undo.forEach(Runnable::run));
    }

    /** Sets an option, and returns the action that restores it. Returns empty if the option could not be set. */
    private <T> Optional<Runnable> set(ChannelOption<T> option, T value) {
        try {
            T previous = channel.config().getOption(option);
            return previous != null && channel.config().setOption(option, value)
                    ? Optional.of(() -> set(option, previous))
                    : Optional.empty();
        } catch (RuntimeException e) {
            LOG.debug("A socket is closed, or lacks the option " + option, e);
            return Optional.empty();
        }
    }

    /** Closes from the head of the pipeline, to bypass a TLS handler that would first send {@code close_notify}. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the driver learns of the close from its own handlers
    public void reset() {
        onEventLoop(() -> {
            try {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            } catch (ChannelException closed) {
                LOG.trace("The socket is closed already");
            }
            ChannelHandlerContext first = channel.pipeline().firstContext();
            (first == null ? channel : first).close();
        });
    }

    private void onEventLoop(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException shutDown) {
            LOG.trace("The event loop has ended, and has closed its channels");
        }
    }

    private final class InboundCounter extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof ByteBuf bytes) {
                received.addAndGet(bytes.readableBytes());
                changes.incrementAndGet();
            }
            context.fireChannelRead(message);
        }
    }
}
