package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.SetArgs;
import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** Counts the commands of each operation, on a dedicated server. */
@Tag("full")
class RedisCostTest {
    /** Longer than a test takes, so that no waiter counts as dead. */
    private static final Duration SILENCE = Duration.ofMinutes(1);

    private RedisServer server;
    private RedisFixture fixture;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        fixture = new RedisFixture(server);
        Holder holder = holder();
        fixture.enqueue("warm", holder);
        get(fixture.backend.renew(List.of(renewal("warm", holder))).collectList());
        fixture.release("warm", holder);
    }

    @AfterEach
    void close() {
        fixture.close();
        server.close();
    }

    @Test
    @DisplayName("a free cycle is two script calls, and publishes nothing")
    void aFreeCycleIsTwoScriptCalls() {
        Holder first = holder();
        fixture.enqueue("a", first);
        fixture.release("a", first);
        Holder holder = holder();

        Map<String, Long> cost = fixture.cost(() -> {
            fixture.enqueue("a", holder);
            fixture.release("a", holder);
        });

        assertThat(cost).isEqualTo(Map.of("evalsha", 2L, "get", 2L, "time", 1L, "psetex", 1L, "set", 1L));
    }

    @Test
    @DisplayName("F3: a release wakes one of many waiters, at a cost that does not depend on their number")
    void aReleaseWakesOneWaiterAtConstantCost() {
        Holder owner = holder();
        fixture.tryAcquire("a", owner);
        Map<String, Long> cost = new HashMap<>();
        StepVerifier.create(fixture.backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> {
                    Flux.range(0, 1_000)
                            .flatMap(i -> fixture.backend.enqueue(command("a", holder()), SILENCE))
                            .blockLast(PATIENCE);
                    cost.putAll(fixture.cost(() -> fixture.release("a", owner)));
                })
                .expectNextMatches(WaitSignal.HandOff.class::isInstance)
                .then(() -> assertThat(cost)
                        .containsOnlyKeys(
                                "evalsha", "get", "time", "zpopmin", "hget", "hdel", "zcard", "zadd", "pexpire",
                                "psetex", "publish")
                        .allSatisfy((command, calls) -> assertThat(calls).isOne()))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(fixture.redis().zcard(fixture.waitKey("a"))).isEqualTo(999);
    }

    @Test
    @DisplayName("F1: a heartbeat is one script call, for any number of waiters")
    void aHeartbeatIsOneScriptCall() {
        fixture.enqueue("a", holder());
        Flux.range(0, 1_000)
                .flatMap(i -> fixture.backend.enqueue(command("a", holder()), SILENCE))
                .blockLast(PATIENCE);
        Runnable beat = () -> get(fixture.backend.heartbeat().orElseThrow().thenReturn(true));
        beat.run();

        assertThat(fixture.cost(beat))
                .isEqualTo(Map.of(
                        "evalsha",
                        1L,
                        "get",
                        1L,
                        "time",
                        1L,
                        "zrangebyscore",
                        1L,
                        "zadd",
                        1L,
                        "pexpire",
                        2L,
                        "publish",
                        1L,
                        "psetex",
                        1L));
    }

    @Test
    @DisplayName("D5: a held lock takes at most 220 bytes in Redis, and a released lock 160")
    void aLockTakesAtMost220Bytes() {
        String name = "order:".repeat(7);
        Holder holder = holder();

        fixture.tryAcquire(name, holder);
        assertThat(memory("lock:{" + name + "}")).isLessThanOrEqualTo(220);
        fixture.release(name, holder);
        long released = memory("lock:{" + name + "}");

        // Each version has its own overhead per key, so the tight bound is a plain string of 20 bytes on this server.
        fixture.redis().set(fixture.lockKey(name), "x".repeat(20), SetArgs.Builder.px(RedisFixture.RETENTION));
        assertThat(released).isLessThanOrEqualTo(160).isLessThanOrEqualTo(memory("lock:{" + name + "}"));
    }

    /** Measures the key under the default prefix instead of this test's. */
    private long memory(String key) {
        String stored = fixture.keys(fixture.prefix + ":{order:*").get(0);
        fixture.redis().rename(stored, key);
        long bytes = fixture.redis().memoryUsage(key);
        fixture.redis().rename(key, stored);
        return bytes;
    }

    @Test
    @DisplayName("600 leases are renewed by three script calls")
    void renews600LeasesInThreeScriptCalls() {
        List<Renewal> renewals = get(Flux.range(0, 600)
                .map(i -> renewal("n" + i, holder()))
                .flatMap(renewal -> fixture.backend
                        .tryAcquire(command(renewal.name(), renewal.holder()))
                        .thenReturn(renewal))
                .collectList());
        List<RenewalResult> results = new ArrayList<>();

        Map<String, Long> cost = fixture.cost(
                () -> results.addAll(get(fixture.backend.renew(renewals).collectList())));

        assertThat(cost).isEqualTo(Map.of("evalsha", 3L, "mget", 3L, "pexpire", 600L));
        assertThat(results).hasSize(600).allMatch(RenewalResult.Renewed.class::isInstance);
    }
}
