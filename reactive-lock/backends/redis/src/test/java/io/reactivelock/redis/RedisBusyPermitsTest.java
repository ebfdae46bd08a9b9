package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.RedisServer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** More callers than permits, which they release at once. */
@Tag("nightly")
class RedisBusyPermitsTest {
    private static final RedisScript SCRIPT = RedisScript.load("permits.lua");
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
        // With a clock that stands still, no caller on a slow machine waits so long that it joins the queue.
        RedisConnections connections = RedisConnections.of(fixture.client);
        LockBackend permits = new RedisPermits(
                connections, RedisOptions.DEFAULTS, "wake", Mono.empty(), VirtualTimeScheduler.create());
        LockClient client = LockClient.create(new DelegatingLockBackend(fixture.otherBackend()) {
            @Override
            public Optional<LockBackend> permits() {
                return Optional.of(permits);
            }
        });
        Flux<Boolean> cycles = Flux.range(0, 1_000).flatMap(i -> cycle(client, 1), 64);
        get(cycles.count()); // subscribes to the signals

        Map<String, Long> cost = fixture.cost(() -> get(cycles.count()));

        assertThat(cost.getOrDefault("publish", 0L)).isLessThanOrEqualTo(250);
        client.close().then(connections.close()).block(PATIENCE);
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

    @Test
    @DisplayName("a batch stores a series of releases and grants with one write")
    void storesASeriesWithOneWrite() {
        run("a", List.of(attempt(0, 1, LIMIT, false), attempt(1, 1, LIMIT, false)));
        List<String> series =
                List.of(id(0) + "-", attempt(2, 1, LIMIT, false), id(1) + "-", attempt(3, 7, LIMIT, false));

        Map<String, Long> cost =
                fixture.cost(() -> assertThat(run("a", series)).allMatch(reply -> reply.matches("\\d+")));

        assertThat(cost).containsEntry("get", 1L);
        assertThat(cost.getOrDefault("set", 0L) + cost.getOrDefault("psetex", 0L))
                .isEqualTo(1);
    }

    @Test
    @DisplayName("I8, I9, D1: a batch gets the same replies as its commands one by one, and its tokens rise")
    void batchEqualsSingleCommands() {
        Random random = new Random(1);
        for (int round = 0; round < 60; round++) {
            List<String> commands =
                    Stream.generate(() -> anyCommand(random)).limit(30).toList();
            String single = "single" + round;
            List<String> expected = commands.stream()
                    .flatMap(command -> run(single, List.of(command)).stream())
                    .toList();

            assertThat(withRanks(run("batch" + round, commands))).isEqualTo(withRanks(expected));
        }
    }

    @Test
    @DisplayName("I8: waiters that arrive in one batch keep their order")
    void queuesABatchInOrder() {
        run("a", List.of(attempt(0, LIMIT, LIMIT, false), attempt(2, LIMIT, LIMIT, true), attempt(1, 1, LIMIT, true)));

        assertThat(fixture.redis().zrange(fixture.lockKey("a") + ":permits:wait", 0, -1))
                .containsExactly(id(2), id(1));
    }

    @Test
    @DisplayName("A7: a full server refuses the grants of a series, but not its releases")
    void aFullServerRefusesGrantsButNotReleases() {
        run("a", List.of(attempt(0, 1, LIMIT, false), attempt(1, 1, LIMIT, false)));
        fixture.redis().configSet("maxmemory", "1");

        List<String> replies = run("a", List.of(attempt(2, 1, LIMIT, false), id(0) + "-", id(1) + "-"));

        assertThat(replies.get(0)).contains("OOM");
        assertThat(replies.subList(1, 3)).containsOnly("1");
        assertThat(fixture.redis().get(fixture.lockKey("a") + ":permits")).endsWith("-" + id(1));
    }

    private static String anyCommand(Random random) {
        int holder = random.nextInt(6);
        return switch (random.nextInt(8)) {
            case 0, 1, 2 -> id(holder) + "-";
            case 3 -> id(holder) + (random.nextBoolean() ? "!" : "+600000 60000");
            default -> attempt(holder, 1 + holder % 3, random.nextInt(10) == 0 ? 5 : LIMIT, random.nextInt(8) == 0);
        };
    }

    /** Encodes an attempt as the header of {@code permits.lua} describes it. */
    private static String attempt(int holder, int count, int limit, boolean waits) {
        return id(holder) + count + " " + limit + " 600000 60000 0" + (waits ? " 600000 600000 0 channel" : "");
    }

    private static String id(int holder) {
        return "holder-number-" + (char) ('a' + holder) + '.';
    }

    private List<String> run(String name, List<String> commands) {
        List<String> keys = Collections.nCopies(commands.size(), fixture.lockKey(name) + ":permits");
        List<byte[]> values = commands.stream().map(ScriptFormat::bytes).toList();
        return get(SCRIPT.run(fixture.admin, keys, values)).lines().toList();
    }

    /** Replaces each token by its rank, and removes times. */
    private static List<String> withRanks(List<String> replies) {
        List<String> tokens = replies.stream()
                .filter(reply -> reply.matches("\\d{16}"))
                .distinct()
                .sorted()
                .toList();
        return replies.stream()
                .map(reply ->
                        tokens.contains(reply) ? "token " + tokens.indexOf(reply) : reply.replaceAll("^([bq]).*", "$1"))
                .toList();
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
