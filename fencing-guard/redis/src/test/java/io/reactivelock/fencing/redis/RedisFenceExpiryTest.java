package io.reactivelock.fencing.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.api.sync.RedisCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.test.scheduler.VirtualTimeScheduler;

@Tag("full")
@DisplayName("E19: the expiry of a fence in Redis")
class RedisFenceExpiryTest {
    private static final long TIMESTAMP = 1_700_000_000_000_000L;
    private static final FencingToken TOKEN = new FencingToken(TIMESTAMP, new Holder(1, 1), "order");
    private static final String FENCE = "fence:{order}";

    @AutoClose
    private final RedisServer server = RedisServer.start();

    @AutoClose
    private final RedisClient client = RedisClient.create(server.uri());

    private final StatefulRedisConnection<String, String> connection = client.connect();
    private final RedisCommands<String, String> redis = connection.sync();
    private final RedisFencingGuard guard =
            RedisFencingGuard.create(connection.commands(RedisReactiveCommands.factory()));

    @Test
    void aWriteExtendsItsFenceAndFailsWithoutIt() {
        guard.advance("order", TOKEN).block(PATIENCE);
        assertThat(daysLeft(FENCE)).isBetween(29L, 30L);

        redis.expire(FENCE, Duration.ofDays(2));
        guard.set("order", TOKEN, "paid").block(PATIENCE);
        assertThat(daysLeft(FENCE)).isBetween(29L, 30L);
        assertThat(redis.ttl("order")).isEqualTo(-1);

        redis.del(FENCE);
        assertThatThrownBy(() -> guard.set("order", TOKEN, "late").block(PATIENCE))
                .hasMessageContaining("has no fence");
    }

    @Test
    void theMarkerOfABracedKeyExpiresToo() {
        guard.advance("{order}", new FencingToken(TIMESTAMP, TOKEN.holder(), "{order}"))
                .block(PATIENCE);

        assertThat(daysLeft(FenceKeys.marker("{order}"))).isBetween(29L, 30L);
    }

    @ParameterizedTest
    @CsvSource({"7, 30, noeviction", TIMESTAMP + ", 0, noeviction", TIMESTAMP + ", 30, volatile-lru"})
    void neverExpiresWithASmallTokenWithoutAnAgeOrOnAnEvictingServer(long value, int days, String policy) {
        redis.configSet("maxmemory", "100mb");
        redis.configSet("maxmemory-policy", policy);
        RedisFencingGuard own = guardWith(Duration.ofDays(days));
        FencingToken token = new FencingToken(value, TOKEN.holder(), "order");

        own.advance("order", token).then(own.set("order", token, "paid")).block(PATIENCE);

        assertThat(redis.ttl(FENCE)).isEqualTo(-1);
    }

    @Test
    void neverExpiresWithATokenForAnyResource() {
        guard.advance("invoice", TOKEN.forAnyResource()).block(PATIENCE);

        assertThat(redis.ttl("fence:{invoice}")).isEqualTo(-1);
    }

    @Test
    void theRenewalsOfAnIdleLeaderExtendItsFence() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        LockClient locks = LockClient.create(
                InMemoryLockBackend.create(time), LockClientOptions.defaults().scheduler(time));
        LockRequest request =
                LockRequest.of("order").leaseTime(Duration.ofHours(1)).tokenAbove(TIMESTAMP);
        Lease lease = Objects.requireNonNull(locks.acquire(request).block(PATIENCE));
        RedisFencingGuard leader = guardWith(Duration.ofDays(4));
        leader.advance("order", lease.token()).block(PATIENCE);
        redis.expire(FENCE, Duration.ofDays(1));

        time.advanceTimeBy(Duration.ofHours(50));

        waitUntil(() -> daysLeft(FENCE) >= 3);
        leader.set("order", lease.token(), "paid").then(lease.release()).block(PATIENCE);
    }

    private RedisFencingGuard guardWith(Duration cleanupAge) {
        return RedisFencingGuard.create(
                connection.commands(RedisReactiveCommands.factory()),
                FencingGuardOptions.defaults().cleanupAge(cleanupAge));
    }

    private long daysLeft(String key) {
        return Duration.ofSeconds(redis.ttl(key)).toDays();
    }
}
