package io.reactivelock.redis;

import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Proves that a node of a Cluster works, and that its messages reach this client: the node publishes an echo on the
 * client's channel. A restart or a crash that loses the node's queues also fails a heartbeat. (F1)
 */
final class NodeHeartbeats {
    /** Starts an echo. The node's id follows. */
    static final String MARK = "!";

    private static final Logger LOG = Loggers.getLogger(NodeHeartbeats.class);

    private final Map<String, Sinks.Empty<Void>> pending = new ConcurrentHashMap<>();
    private final LazyConnection<?> connection;
    private final String channel;
    private final Scheduler timer;

    /**
     * @param connection the connection for renewals. Behind the attempts that a missed heartbeat causes, the next one
     *     would be late too
     */
    NodeHeartbeats(LazyConnection<?> connection, String channel, Scheduler timer) {
        this.connection = connection;
        this.channel = channel;
        this.timer = timer;
    }

    /** Returns the id of the slot's master, or an empty string if it is unknown. */
    String nodeOf(int slot) {
        RedisClusterNode node = connection.opened() instanceof StatefulRedisClusterConnection<?, ?> cluster
                ? cluster.getPartitions().getPartitionBySlot(slot)
                : null;
        return node == null ? "" : node.getNodeId();
    }

    /**
     * Sends a heartbeat, unless the node's last one is pending.
     *
     * @param key a key on that node
     * @param checkInterval the time for the reply; the echo has half as long after the reply
     */
    void send(String node, String key, Duration checkInterval, Runnable onMissed) {
        Sinks.Empty<Void> echo = Sinks.empty();
        if (pending.putIfAbsent(node, echo) == null) {
            NodePublisher.publish(connection, key, channel, MARK + node)
                    .timeout(checkInterval, timer)
                    .then(echo.asMono().timeout(checkInterval.dividedBy(2), timer))
                    .doOnTerminate(() -> pending.remove(node))
                    .subscribe(null, e -> {
                        LOG.debug("A heartbeat of node " + node + " failed; its waiters will ask again", e);
                        onMissed.run();
                    });
        }
    }

    void onEcho(String message) {
        Sinks.Empty<Void> echo = pending.get(message.substring(MARK.length()));
        if (echo != null) {
            echo.tryEmitEmpty(); // fails only for a duplicate
        }
    }
}
