package io.reactivelock.vertx;

import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.EventLoopGroupProvider;
import io.lettuce.core.resource.Transports;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.EventExecutorGroup;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.reactivelock.vertx.internal.VertxVersion;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;

/**
 * Lettuce resources that run on the event loops of Vert.x, so that an application needs only one set of event loops.
 * Requires {@code lettuce-core}.
 *
 * <pre>{@code
 * ClientResources resources = VertxEventLoops.clientResources(vertx);
 * RedisClient redis = RedisClient.create(resources, "redis://localhost");
 * VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(redis));
 * }</pre>
 *
 * <p>Lettuce keeps one thread of its own, for timeouts. Before you close the Vertx, shut down the lock client, the
 * Redis client and the resources, in that order. Never call Lettuce's blocking connect methods on an event loop.
 */
public final class VertxEventLoops {
    private VertxEventLoops() {}

    /**
     * Creates resources that use the event loops of a Vertx and otherwise Lettuce's defaults. Inside a verticle they
     * use only that verticle's event loop, so its calls never switch threads. Elsewhere they use all event loops.
     * Shutting the resources down does not stop the event loops.
     *
     * @param vertx the owner of the event loops
     * @return the resources, which the caller must shut down
     * @throws IllegalStateException if only one of Lettuce and Vert.x uses a native transport
     */
    public static ClientResources clientResources(Vertx vertx) {
        VertxVersion.require();
        VertxInternal owner = (VertxInternal) vertx;
        ContextInternal caller = owner.getContext();
        EventLoopGroup loops = caller == null ? owner.nettyEventLoopGroup() : caller.nettyEventLoop();
        requireOneTransport(loops);
        return ClientResources.builder()
                .eventLoopGroupProvider(new Shared(loops))
                .eventExecutorGroup(loops)
                .build();
    }

    private static void requireOneTransport(EventLoopGroup loops) {
        boolean lettuceOnNio = Transports.socketChannelClass() == NioSocketChannel.class;
        boolean vertxOnNio = loops instanceof IoEventLoopGroup group && group.isIoType(NioIoHandler.class);
        if (lettuceOnNio != vertxOnNio) {
            throw new IllegalStateException(
                    "Lettuce and Vert.x can share event loops only on the same transport, but Lettuce uses "
                            + Transports.socketChannelClass().getSimpleName() + " and Vert.x uses "
                            + (vertxOnNio ? "NIO" : "a native transport")
                            + "; align them with VertxOptions.setPreferNativeTransport or -Dio.lettuce.core.epoll");
        }
    }

    private record Shared(EventLoopGroup loops) implements EventLoopGroupProvider {
        /** The cast is safe: Lettuce asks for the type of its transport, and these loops use the same transport. */
        @Override
        @SuppressWarnings("unchecked")
        public <T extends EventLoopGroup> T allocate(Class<T> type) {
            return (T) loops;
        }

        @Override
        public int threadPoolSize() {
            return Math.toIntExact(
                    StreamSupport.stream(loops.spliterator(), false).count());
        }

        @Override
        public Future<Boolean> release(EventExecutorGroup group, long quietPeriod, long timeout, TimeUnit unit) {
            return stay();
        }

        @Override
        public Future<Boolean> shutdown(long quietPeriod, long timeout, TimeUnit unit) {
            return stay();
        }

        private static Future<Boolean> stay() {
            return ImmediateEventExecutor.INSTANCE.newSucceededFuture(true);
        }
    }
}
