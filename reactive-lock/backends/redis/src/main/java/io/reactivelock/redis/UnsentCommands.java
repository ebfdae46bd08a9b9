package io.reactivelock.redis;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.protocol.DefaultEndpoint;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The commands that the operating system has yet to deliver on a silent connection. After an orderly close, it goes on
 * trying for minutes. An abandoned acquire would then arrive after its own release, and take a lock for nobody. (A14)
 */
final class UnsentCommands {

    private static final Logger LOG = Loggers.getLogger(UnsentCommands.class);
    private static final AtomicBoolean WARNED = new AtomicBoolean();

    private UnsentCommands() {}

    /** Makes the close of a connection drop these commands. */
    static void dropAtClose(StatefulConnection<String, String> connection) {
        if (connection instanceof StatefulRedisClusterConnection<String, String> cluster) {
            for (RedisClusterNode node : cluster.getPartitions()) {
                if (node.is(RedisClusterNode.NodeFlag.UPSTREAM)) {
                    cluster.getConnectionAsync(
                                    node.getUri().getHost(), node.getUri().getPort())
                            .thenAccept(UnsentCommands::dropAtClose)
                            .exceptionally(closed -> null); // a connection that never opened has sent nothing
                }
            }
        } else if (connection instanceof RedisChannelHandler<?, ?> handler) {
            dropAtClose(handler.getChannelWriter());
        }
    }

    /** Lettuce has no method for the channel. It wraps its endpoint in writers for timeouts and listeners. */
    private static void dropAtClose(Object outermost) {
        try {
            Object writer = outermost;
            while (!(writer instanceof DefaultEndpoint)) {
                writer = read(writer.getClass(), "delegate", writer);
            }
            if (read(DefaultEndpoint.class, "channel", writer) instanceof Channel channel) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            }
        } catch (ChannelException closed) {
            LOG.trace("The socket is closed already");
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            if (WARNED.compareAndSet(false, true)) {
                LOG.warn(
                        "This version of Lettuce hides its socket. After a network outage, an abandoned acquire can"
                                + " therefore keep its lock for one lease time.",
                        otherVersion);
            }
        }
    }

    private static Object read(Class<?> type, String name, Object owner) throws ReflectiveOperationException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
