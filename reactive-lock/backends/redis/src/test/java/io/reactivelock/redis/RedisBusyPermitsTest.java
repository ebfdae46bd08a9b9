package io.reactivelock.redis;

import static io.reactivelock.redis.RedisFixture.PATIENCE;
import static io.reactivelock.redis.RedisFixture.await;
import static io.reactivelock.redis.RedisFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.RedisServer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** More callers than permits, which they release at once. */
class RedisBusyPermitsTest {
    private static final int LIMIT = 8;
    private static final LockRequest ONE = LockRequest.of("a").permits(1, LIMIT).waitTime(PATIENCE);

    private final RedisServer server = RedisServer.start();
    private final RedisFixture fixture = new RedisFixture(server);
    private final LockClient busy = LockClient.create(fixture.backend);
    private final AtomicInteger taken = new AtomicInteger();
    private final AtomicLong highestEnded = new AtomicLong();

    @AfterEach
    void close() {
        busy.close().block(PATIENCE);
        fixture.close();
        server.close();
    }

    @Test
    @DisplayName("F13: 64 callers of one client for 8 permits bypass the queue in Redis")
    void bypassesTheQueue() {
        // A slow machine makes callers wait so long that they join the queue, so one good round is enough.
        await("at most a quarter of a round's cycles has a hand-off", () -> {
            Runnable round = () ->
                    get(Flux.range(0, 1_000).flatMap(i -> cycle(busy, 1), 64).count());
            return fixture.cost(round).getOrDefault("publish", 0L) <= 250;
        });
    }

    @Test
    @DisplayName("I8, D1: a busy client starves no other, the limit holds, and tokens rise across both")
    void sharesWithAnotherClient() {
        LockClient other = LockClient.create(fixture.otherBackend());
        AtomicBoolean served = new AtomicBoolean();
        Mono<Long> load = Flux.range(0, 64)
                .flatMap(caller -> cycle(busy, 1).repeat(() -> !served.get()), 64)
                .count();
        Mono<Long> others = Flux.range(0, 200)
                .flatMap(i -> cycle(other, 1 + i % LIMIT), 4)
                .count()
                .doOnNext(all -> served.set(true));

        assertThat(get(Mono.zip(load, others)).getT2()).isEqualTo(200);

        other.close().block(PATIENCE);
        assertThat(fixture.keys(fixture.lockKey("a") + ":permits:*")).isEmpty();
    }

    private Mono<Boolean> cycle(LockClient client, int count) {
        return Mono.defer(() -> {
            long endedBefore = highestEnded.get();
            return client.acquire(ONE.permits(count, LIMIT)).flatMap(lease -> use(lease, count, endedBefore));
        });
    }

    private Mono<Boolean> use(Lease lease, int count, long endedBefore) {
        assertThat(taken.addAndGet(count)).isLessThanOrEqualTo(LIMIT);
        assertThat(lease.token().value()).isGreaterThan(endedBefore);
        highestEnded.accumulateAndGet(lease.token().value(), Math::max);
        taken.addAndGet(-count);
        return lease.release();
    }
}
