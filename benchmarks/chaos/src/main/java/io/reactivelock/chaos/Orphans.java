package io.reactivelock.chaos;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import io.reactivelock.chaos.fault.ChaosTopology;
import io.reactivelock.chaos.fault.RedisAddress;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/** Finds Redis locks that are still taken without a holder. */
final class Orphans {
    private static final String LOCKS = "*:{*}";
    /** The value of a free lock has at most this length, and lives at most for the retention time. */
    private static final int FREE_LENGTH = 24;

    private static final long RETENTION_MILLIS = Duration.ofHours(1).toMillis();

    /** A server may be restarting, or a failover may be running. */
    private static final Retry RETRY = Retry.fixedDelay(40, Duration.ofMillis(500));

    private Orphans() {}

    /** Returns the keys of all held locks. */
    static Mono<List<String>> held(RedisAddress redis) {
        return Mono.fromCallable(() -> redis.topology() == ChaosTopology.CLUSTER ? ofCluster(redis) : ofMaster(redis))
                .subscribeOn(Schedulers.boundedElastic())
                .retryWhen(RETRY);
    }

    private static List<String> ofCluster(RedisAddress redis) {
        try (RedisClusterClient client = RedisClusterClient.create(redis.uri());
                StatefulRedisClusterConnection<String, String> connection = client.connect()) {
            return held(connection.sync());
        }
    }

    private static List<String> held(RedisClusterCommands<String, String> redis) {
        return redis.keys(LOCKS).stream()
                .filter(key -> redis.strlen(key) > FREE_LENGTH && redis.pttl(key) > RETENTION_MILLIS)
                .toList();
    }

    private static List<String> ofMaster(RedisAddress redis) {
        try (RedisClient client = RedisClient.create(redis.uri());
                StatefulRedisConnection<String, String> connection = client.connect()) {
            return held(connection.sync());
        }
    }
}
