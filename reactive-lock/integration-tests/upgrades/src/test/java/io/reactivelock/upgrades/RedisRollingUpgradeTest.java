package io.reactivelock.upgrades;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.releases.JavaProgram;
import io.reactivelock.releases.Release;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.RedisServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A process of f91fa14 shares a Redis server with today's clients in this process, as docs/upgrading.md describes. */
class RedisRollingUpgradeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration LEASE = Duration.ofMinutes(10);
    private static final int UPDATES = Boolean.getBoolean("reactivelock.mixed") ? 2_000 : 150;
    private static final long ABOVE_THE_CLOCK = 1L << 60;
    private static final long NO_GRANT = 0;
    private static final Holder FIRST = new Holder(2, 2);
    private static final Holder SECOND = new Holder(-3, 3);

    private static RedisServer server;
    private static RedisClient client;
    private static RedisReactiveCommands<String, String> redis;
    private static Process old;
    private static RedisLockBackend plain;
    private static RedisLockBackend bridge;

    private final String name = UUID.randomUUID().toString();

    @BeforeAll
    static void start(@TempDir Path classes) throws IOException {
        List<Path> classPath = Release.F91FA14.classPath("reactive-lock-redis");
        server = RedisServer.start();
        old = JavaProgram.compile(List.of(Path.of("src/test/resources/rolling/OldInstance.java")), classPath, classes)
                .command(classPath, "OldInstance", server.uri())
                .redirectErrorStream(true)
                .start();
        client = RedisClient.create(server.uri());
        redis = client.connect().reactive();
        plain = newPlain();
        bridge = newBridge();
    }

    @AfterAll
    static void stop() throws InterruptedException {
        old.destroyForcibly().waitFor();
        plain.close().then(bridge.close()).block(PATIENCE);
        client.shutdown(Duration.ZERO, PATIENCE);
        server.close();
    }

    @Test
    @DisplayName("control: without the bridge, an old and a new client hold one lock at the same time")
    void twoClientsHoldOneLockWithoutTheBridge() {
        assertThat(old("try %s 0 1")).isPositive();
        assertThat(tryAcquire(plain, FIRST, 0)).isPositive();
        assertThat(old("release %s")).isOne();
    }

    @Test
    @DisplayName("neighbouring versions exclude each other, and raised blocks of tokens carry forward and back")
    void neighbouringVersionsExcludeEachOtherWithRisingTokens() {
        long first = old("try %s " + ABOVE_THE_CLOCK + " 100");
        assertThat(tryAcquire(bridge, FIRST, 0)).isEqualTo(NO_GRANT);
        assertThat(old("release %s")).isOne();

        long second = tryAcquire(bridge, FIRST, 0);
        assertThat(second).isGreaterThan(first + 99).isGreaterThan(ABOVE_THE_CLOCK);
        assertThat(old("try %s 0 1")).isEqualTo(NO_GRANT);
        assertThat(tryAcquire(plain, SECOND, 0)).isEqualTo(NO_GRANT);
        release(bridge, FIRST);

        assertThat(tryAcquire(plain, SECOND, 0)).isGreaterThan(second + 99);
        release(plain, SECOND);
        long third = tryAcquire(plain, SECOND, 2 * ABOVE_THE_CLOCK);
        assertThat(tryAcquire(bridge, FIRST, 0)).isEqualTo(NO_GRANT);
        release(plain, SECOND);

        long fourth = tryAcquire(bridge, FIRST, 0);
        assertThat(fourth).isGreaterThan(third + 99).isGreaterThan(2 * ABOVE_THE_CLOCK);
        release(bridge, FIRST);
        assertThat(old("try %s 0 1")).isGreaterThan(fourth + 99);
    }

    @Test
    @DisplayName("old and bridged clients hand the lock to each other's waiters")
    void oldAndBridgedClientsHandOffToEachOther() {
        assertThat(old("try %s 0 1")).isPositive();
        assertThat(bridge.enqueue(command(FIRST, 0), LEASE).block(PATIENCE)).isInstanceOf(AttemptResult.Queued.class);
        assertThat(old("release %s")).isOne();
        assertThat(old("enqueue %s")).isEqualTo(NO_GRANT);
        assertThat(bridge.enqueue(command(FIRST, 0), LEASE).block(PATIENCE))
                .isInstanceOfSatisfying(
                        AttemptResult.Granted.class,
                        grant -> assertThat(grant.contended()).isTrue());

        try (StatefulRedisPubSubConnection<String, String> pubSub = client.connectPubSub()) {
            CompletableFuture<String> message = pubSub.reactive()
                    .observePatterns()
                    .map(heard -> heard.getMessage())
                    .next()
                    .toFuture();
            pubSub.reactive().psubscribe("reactive-lock:*").block(PATIENCE);
            release(bridge, FIRST);
            assertThat(Mono.fromFuture(message).block(PATIENCE)).matches("(0{15}1){2} \\d+ 1 0 1000 \\d+");
        }
    }

    @Test
    @DisplayName("both formats escape a name in the same way")
    void bothFormatsEscapeANameAlike() {
        assertThat(old("try %s}{%% 0 1")).isPositive();
        assertThat(bridge.tryAcquire(new AcquireCommand(name + "}{%", FIRST, LEASE, 0, 1))
                        .block(PATIENCE))
                .isInstanceOf(AttemptResult.Busy.class);
    }

    @Test
    @DisplayName("a counter loses no update and tokens rise during both steps and the rollback")
    void losesNoUpdateDuringUpgradeAndRollback() {
        redis.set(name, "0").block(PATIENCE);

        countBesideBridges(ask("count %s " + UPDATES), "reactive-lock");
        countBesideBridges(count(newPlain()), "lock");
        countBesideBridges(ask("count %s " + UPDATES), "reactive-lock");

        assertThat(redis.get(name).block(PATIENCE)).isEqualTo(Integer.toString(9 * UPDATES));
        assertThat(redis.lrange(name + ":tokens", 0, -1)
                        .map(Long::valueOf)
                        .collectList()
                        .block(PATIENCE))
                .hasSize(9 * UPDATES)
                .isSorted()
                .doesNotHaveDuplicates();
    }

    /** Holds the lock until all three clients wait, so that they contend on a machine of any speed. */
    private void countBesideBridges(Mono<Long> other, String otherPrefix) {
        bridge.tryAcquire(command(FIRST, ABOVE_THE_CLOCK))
                .ofType(AttemptResult.Granted.class)
                .repeatWhenEmpty(polls -> polls.delayElements(Duration.ofMillis(10)))
                .block(PATIENCE);
        Mono<Boolean> start = Flux.just("reactive-lock", otherPrefix)
                .concatMap(prefix -> redis.hvals(prefix + ":{" + name + "}:waiters"))
                .map(entry -> entry.replaceFirst(".*:wake:(\\S+).*", "$1"))
                .distinct()
                .count()
                .filter(clients -> clients == 3)
                .repeatWhenEmpty(polls -> polls.delayElements(Duration.ofMillis(10)))
                .then(bridge.release(name, FIRST));
        Mono.when(other, count(newBridge()), count(newBridge()), start).block(PATIENCE);
    }

    private Mono<Long> count(LockBackend backend) {
        LockRequest request = LockRequest.of(name).leaseTime(LEASE).waitTime(PATIENCE);
        return Mono.usingWhen(
                Mono.fromSupplier(() -> LockClient.create(backend)),
                locks -> Flux.range(0, UPDATES)
                        .flatMap(i -> locks.withLock(request, this::increment), 3)
                        .count(),
                LockClient::close);
    }

    private Mono<Long> increment(Lease lease) {
        return redis.get(name)
                .flatMap(value -> redis.set(name, Long.toString(Long.parseLong(value) + 1)))
                .then(redis.rpush(name + ":tokens", Long.toString(lease.token().value())));
    }

    private static RedisLockBackend newPlain() {
        return RedisLockBackend.create(client).claimTime(Duration.ofMinutes(1));
    }

    private static RedisLockBackend newBridge() {
        return newPlain().legacyKeyPrefix("reactive-lock");
    }

    private AcquireCommand command(Holder holder, long tokenAbove) {
        return new AcquireCommand(name, holder, LEASE, tokenAbove, 100);
    }

    private long tryAcquire(LockBackend backend, Holder holder, long tokenAbove) {
        AttemptResult result = backend.tryAcquire(command(holder, tokenAbove)).block(PATIENCE);
        return result instanceof AttemptResult.Granted granted ? granted.token() : NO_GRANT;
    }

    private void release(LockBackend backend, Holder holder) {
        assertThat(backend.release(name, holder).block(PATIENCE)).isTrue();
    }

    private long old(String command) {
        return ask(command).blockOptional(PATIENCE).orElseThrow();
    }

    private Mono<Long> ask(String command) {
        return Mono.fromCallable(() -> exchange(command.formatted(name))).subscribeOn(Schedulers.boundedElastic());
    }

    private static long exchange(String command) throws IOException {
        old.outputWriter(UTF_8).append(command).append('\n').flush();
        BufferedReader output = old.inputReader(UTF_8);
        StringBuilder log = new StringBuilder();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith("= ")) {
                return Long.parseLong(line.substring(2));
            }
            log.append('\n').append(line);
        }
        throw new IOException("The old instance ended during '" + command + "':" + log);
    }
}
