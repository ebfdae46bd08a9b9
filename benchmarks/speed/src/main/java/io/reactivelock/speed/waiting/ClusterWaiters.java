package io.reactivelock.speed.waiting;

import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.event.command.CommandListener;
import io.lettuce.core.event.command.CommandStartedEvent;
import io.reactivelock.LockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.testservers.RedisCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Mono;

/**
 * The cost of idle waiters in a Redis Cluster of three masters. The drivers count the calls, because the statistics
 * of a node mix them with the commands that scripts run.
 */
final class ClusterWaiters {
    private ClusterWaiters() {}

    /** Returns the commands per second of both clients to all nodes, except the renewals. */
    static double callsPerSecond(int count, Duration leaseTime, Duration period) {
        AtomicLong calls = new AtomicLong();
        try (RedisCluster cluster = RedisCluster.start();
                RedisStats first = new RedisStats(cluster.uri(0));
                RedisStats second = new RedisStats(cluster.uri(1));
                RedisStats third = new RedisStats(cluster.uri(2));
                RedisClusterClient holder = counting(cluster.uri(0), calls);
                RedisClusterClient waiting = counting(cluster.uri(0), calls);
                WaitedLocks locks =
                        new WaitedLocks(client(holder), client(waiting), count, leaseTime, period.dividedBy(3))) {
            List<RedisStats> nodes = List.of(first, second, third);
            locks.hold();
            locks.enter(nodes);
            Mono.delay(period).block(); // lets the waiters' one-time work end
            long before = callsButRenewals(calls, nodes);
            long begun = System.nanoTime();
            WaitedLocks.awaitPeriods(period, () -> callsButRenewals(calls, nodes) > before);
            double perSecond = (callsButRenewals(calls, nodes) - before) * 1e9 / (System.nanoTime() - begun);
            locks.verify();
            return perSecond;
        }
    }

    /** Only renewals call {@code MGET}, each of them once. */
    private static long callsButRenewals(AtomicLong calls, List<RedisStats> nodes) {
        return calls.get()
                - nodes.stream().mapToLong(node -> node.calls("mget")).sum();
    }

    private static RedisClusterClient counting(String uri, AtomicLong calls) {
        RedisClusterClient client = RedisClusterClient.create(uri);
        client.addListener(new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
                calls.incrementAndGet();
            }
        });
        return client;
    }

    private static LockClient client(RedisClusterClient redis) {
        return LockClient.create(RedisLockBackend.create(redis));
    }
}
