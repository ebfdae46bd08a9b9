package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.upgrades.application.RedisApplication;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** A row is a key, its time to live in hours (rounded up, 0 for none), and its value. */
abstract class RedisStoreContract extends StoreContract<RedisApplication> {
    private final String evictionPolicy;
    private RedisServer server;
    private RedisClient client;
    RedisCommands<String, String> redis;

    RedisStoreContract(String store, String evictionPolicy) {
        super(store, RedisApplication.class, "reactive-lock-redis", "fencing-guard-redis");
        this.evictionPolicy = evictionPolicy;
    }

    @BeforeAll
    void start() {
        server = RedisServer.start("maxmemory-policy " + evictionPolicy);
        client = RedisClient.create(uri());
        // One character for each byte, because holders are binary.
        redis = client.connect(new StringCodec(ISO_8859_1)).sync();
    }

    @AfterAll
    void stop() {
        client.shutdown();
        server.close();
    }

    private String uri() {
        return server.uri() + "?timeout=" + PATIENCE.toSeconds() + "s";
    }

    @Override
    List<String> emptyStore() {
        redis.flushall();
        return List.of(uri());
    }

    @Override
    List<List<String>> rows() {
        return redis.keys("*").stream()
                .map(key -> List.of(key, String.valueOf((redis.ttl(key) + 3599) / 3600), redis.get(key)))
                .toList();
    }

    @Override
    void insert(List<String> row) {
        redis.set(row.get(0), row.get(2));
        long hours = Long.parseLong(row.get(1));
        if (hours > 0) {
            redis.expire(row.get(0), Duration.ofHours(hours));
        }
    }
}
