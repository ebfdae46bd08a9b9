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

/** The channel of a driver on Netty. It counts bytes only after the first question, so a quick call pays nothing. */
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

    public static DriverSocket of(Channel channel) {
        Attribute<NettySocket> known = channel.attr(KEY);
        NettySocket created = new NettySocket(channel);
        return Objects.requireNonNullElse(known.setIfAbsent(created), created);
    }

    /** Returns the channel of a connection of Reactor Netty, on which all known R2DBC drivers build. */
    static @Nullable DriverSocket ofReactor(@Nullable Object connection) {
        return connection == null ? null : of(((DisposableChannel) connection).channel());
    }

    /** A blocked event loop counts as traffic, because a reply may be waiting for it. */
    @Override
    public long traffic() {
        if (!isSampling.compareAndSet(false, true)) {
            return changes.incrementAndGet();
        }
        onLoop(this::sample);
        return changes.get();
    }

    /** Returns the number of bytes that have arrived. Counting starts shortly after the first call. */
    public long receivedBytes() {
        if (!isCounting) {
            onLoop(this::startCounting);
        }
        return received.get();
    }

    private void startCounting() {
        if (!isCounting && channel.isOpen()) {
            isCounting = true;
            channel.pipeline().addFirst(new Arrivals());
        }
    }

    private void sample() {
        startCounting();
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        long left = buffer == null ? 0 : buffer.totalPendingWriteBytes() - buffer.currentProgress();
        if (left != unsent) {
            unsent = left;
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
        onLoop(() -> {
            set(ChannelOption.SO_KEEPALIVE, true).ifPresent(undo::add);
            for (KeepAliveTime time : KeepAliveTime.values()) {
                time.ofJdk()
                        .flatMap(option -> set(NioChannelOption.of(option), time.value()))
                        .ifPresent(undo::add);
                for (String transport : TRANSPORTS) {
                    set(ChannelOption.<Integer>valueOf(transport + time.nativeName()), time.value())
                            .ifPresent(undo::add);
                }
            }
        });
        return () -> onLoop(() -> undo.forEach(Runnable::run));
    }

    /** Sets an option, and returns the action that restores it. Another transport's option has no value. */
    private <T> Optional<Runnable> set(ChannelOption<T> option, T value) {
        try {
            T before = channel.config().getOption(option);
            return before != null && channel.config().setOption(option, value)
                    ? Optional.of(() -> set(option, before))
                    : Optional.empty();
        } catch (RuntimeException e) {
            LOG.debug("A socket is closed, or lacks the option " + option, e);
            return Optional.empty();
        }
    }

    /** The close starts behind the handler for TLS, which would first try to send its own farewell. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the driver learns of the close from its own handlers
    public void reset() {
        onLoop(() -> {
            try {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            } catch (ChannelException closed) {
                LOG.trace("The socket is closed already");
            }
            ChannelHandlerContext first = channel.pipeline().firstContext();
            (first == null ? channel : first).close();
        });
    }

    private void onLoop(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException shutDown) {
            LOG.trace("The event loop has ended, and has closed its channels");
        }
    }

    private final class Arrivals extends ChannelInboundHandlerAdapter {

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
