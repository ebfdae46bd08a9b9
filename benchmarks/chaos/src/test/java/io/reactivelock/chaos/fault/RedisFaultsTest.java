package io.reactivelock.chaos.fault;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("nightly")
class RedisFaultsTest {
    private static final MaximalRandom LONGEST = new MaximalRandom(true);
    private static final Duration HALF_A_SECOND = Duration.ofMillis(500);

    @AutoClose
    private static TestServers test;

    private static int port;

    @BeforeAll
    static void start() {
        test = new TestServers(ChaosTopology.STANDALONE);
        port = test.anyServer();
    }

    @Test
    void killsAndRestartsWithData() {
        long before = pid();
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            connection.sync().set("killed", "1");
            test.inject("redis kill -9", LONGEST);
            TestServers.await(Mono.fromSupplier(() -> !connection.isOpen()));
        }
        assertThat(pid()).isNotEqualTo(before);
        assertThat(exists("killed")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis restart without data", "redis FLUSHALL"})
    void losesAllKeys(String kind) {
        set("forgotten");
        test.inject(kind, LONGEST);
        assertThat(exists("forgotten")).isFalse();
        set("afterwards");
        assertThat(exists("afterwards")).isTrue();
    }

    @Test
    void restartsWithoutDataInAnotherProcess() {
        long before = pid();
        test.inject("redis restart without data", LONGEST);
        assertThat(pid()).isNotEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis SIGSTOP", "redis DEBUG SLEEP", "redis CLIENT PAUSE"})
    void stallsCommands(String kind) {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            Mono<String> call =
                    connection.commands(RedisReactiveCommands.factory()).set("stalled", "1");
            assertThat(TestServers.longestCallDuring(test.fault(kind).inject(LONGEST), call))
                    .isGreaterThan(HALF_A_SECOND);
        }
    }

    @Test
    void pausesAllClientsOrOnlyWrites() {
        Fault pause = test.fault("redis CLIENT PAUSE");
        try (StatefulRedisConnection<String, String> reader = test.connect(port);
                StatefulRedisConnection<String, String> writer = test.connect(port)) {
            Mono<String> read = reader.commands(RedisReactiveCommands.factory()).ping();
            assertThat(TestServers.longestCallDuring(pause.inject(new MaximalRandom(true)), read))
                    .isGreaterThan(HALF_A_SECOND);

            Disposable pauses = pause.inject(new MaximalRandom(false)).repeat().subscribe();
            try {
                TestServers.await(overtakes(
                        read, writer.commands(RedisReactiveCommands.factory()).set("paused", "1")));
            } finally {
                pauses.dispose();
            }
        }
    }

    /** Emits whether the read is answered first, although the write was sent long before it. */
    private static Mono<Boolean> overtakes(Mono<String> read, Mono<String> write) {
        return Mono.firstWithValue(
                write.thenReturn(false),
                read.delaySubscription(Duration.ofMillis(100)).thenReturn(true));
    }

    @Test
    void evictsKeysAndThenTakesWritesAgain() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            List<String> keys =
                    IntStream.range(0, 500).mapToObj(i -> "evicted-" + i).toList();
            Flux.fromIterable(keys)
                    .concatMap(key ->
                            connection.commands(RedisReactiveCommands.factory()).set(key, "x".repeat(1_000)))
                    .blockLast(PATIENCE);

            test.inject("redis eviction", LONGEST);

            assertThat(connection.sync().exists(keys.toArray(String[]::new))).isLessThan(keys.size());
            assertThat(connection.sync().configGet("maxmemory*"))
                    .containsEntry("maxmemory", "0")
                    .containsEntry("maxmemory-policy", "noeviction");
            assertThat(connection.sync().set("afterwards", "1")).isEqualTo("OK");
        }
    }

    @Test
    void forgetsScripts() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            String script = connection.sync().scriptLoad("return 1");
            test.inject("redis SCRIPT FLUSH", LONGEST);
            assertThat(connection.sync().scriptExists(script)).containsExactly(false);
        }
    }

    @Test
    @DisplayName("CLIENT KILL ends the clients of one type, and others can connect")
    void killsClients() {
        try (StatefulRedisConnection<String, String> normal = test.connect(port);
                StatefulRedisPubSubConnection<String, String> pubSub = test.connectPubSub(port)) {
            pubSub.sync().subscribe("channel");

            test.inject("redis CLIENT KILL normal", LONGEST);
            TestServers.await(Mono.fromSupplier(() -> !normal.isOpen()));
            assertThat(pubSub.isOpen()).isTrue();

            test.inject("redis CLIENT KILL pubsub", LONGEST);
            TestServers.await(Mono.fromSupplier(() -> !pubSub.isOpen()));
        }
        set("afterwards");
    }

    @Test
    void stepsTheClockForward() {
        assertThat(largestStep(ClockFaults.FORWARD)).isBetween(3_000L, 7_000L);
    }

    @Test
    void stepsTheClockBack() {
        assertThat(largestStep(ClockFaults.BACK)).isBetween(-7_000L, -3_000L);
    }

    /**
     * Returns the largest step of the server's clock in milliseconds, and asserts that the clock is restored
     * afterwards.
     */
    private static long largestStep(String kind) {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            long right = get(drift(connection));
            Mono<Void> injection = test.fault(kind).inject(LONGEST).cache();
            long largest = get(Flux.merge(
                            injection.then(Mono.<Long>empty()),
                            drift(connection)
                                    .repeatWhen(done -> done.delayElements(TestServers.POLL))
                                    .takeUntilOther(injection))
                    .map(drift -> drift - right)
                    .reduce(0L, (a, b) -> Math.abs(a) > Math.abs(b) ? a : b));
            assertThat(get(drift(connection)) - right).isBetween(-2_000L, 2_000L);
            return largest;
        }
    }

    private static Mono<Long> drift(StatefulRedisConnection<String, String> connection) {
        return connection
                .commands(RedisReactiveCommands.factory())
                .time()
                .collectList()
                .map(time -> Long.parseLong(time.get(0)) * 1_000
                        + Long.parseLong(time.get(1)) / 1_000
                        - System.nanoTime() / 1_000_000);
    }

    private static long pid() {
        return test.servers.nodes().deployment().servers().get(0).pid().orElseThrow();
    }

    private static void set(String key) {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            connection.sync().set(key, "1");
        }
    }

    private static boolean exists(String key) {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            return connection.sync().exists(key) == 1;
        }
    }
}
