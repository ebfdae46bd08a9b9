package io.reactivelock.upgrades.application;

import io.lettuce.core.cluster.RedisClusterClient;
import io.reactivelock.Holder;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.List;

/**
 * Shortens a lease in a Redis Cluster, as the release of a lock with a minimum hold time does. The arguments are the
 * URI of a node, the lock name and the holder.
 */
public final class Shortening {
    private Shortening() {}

    public static void main(String[] arguments) {
        Renewal shorter = new Renewal(arguments[1], Holder.parse(arguments[2]), Duration.ofSeconds(1));
        RenewalResult result = RedisLockBackend.create(RedisClusterClient.create(arguments[0]))
                .renew(List.of(shorter))
                .blockLast();
        System.exit(result instanceof RenewalResult.Renewed ? 0 : 1);
    }
}
