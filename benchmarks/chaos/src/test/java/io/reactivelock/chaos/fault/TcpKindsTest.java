package io.reactivelock.chaos.fault;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

@Tag("nightly")
class TcpKindsTest {
    private static final MaximalRandom LONGEST = new MaximalRandom(true);

    @AutoClose
    private static TestServers test;

    private static int port;

    @BeforeAll
    static void start() {
        test = new TestServers(ChaosTopology.STANDALONE);
        port = test.anyServer();
    }

    @AfterEach
    void assertHealed() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            assertThat(connection.sync().ping()).isEqualTo("PONG");
        }
    }

    @Test
    void delaysRequestsAndReplies() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            assertThat(longestPing("delay", connection)).isGreaterThan(Duration.ofMillis(450));
        }
    }

    @Test
    @DisplayName("holds all bytes for a while, and keeps the connection open")
    void holdsBytesAndKeepsTheConnection() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            assertThat(longestPing("drop", connection)).isGreaterThan(Duration.ofMillis(700));
            assertThat(connection.isOpen()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"FIN", "RST"})
    @DisplayName("cuts at once, in a request and in a reply")
    void cutsAtOnceInARequestOrInAReply(String kind) {
        for (int how = 0; how < 3; how++) {
            int chosen = how;
            RandomGenerator random = new Random(1) {
                @Override
                public int nextInt(int bound) {
                    return bound == 3 ? chosen : 0;
                }
            };
            try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
                test.inject("tcp " + kind + ", redis", random);
                TestServers.await(Mono.fromSupplier(() -> !connection.isOpen()));
            }
        }
    }

    @Test
    @DisplayName("the server sees the end of the connection long before the client")
    void leavesAConnectionHalfOpen() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            long id = connection.sync().clientId();
            Mono<Void> injection = test.fault("tcp half-open, redis").inject(new MaximalRandom(false));
            Mono<Boolean> onlyTheServerKnows =
                    serverKnows(id).map(known -> !known && connection.isOpen()).filter(half -> half);
            assertThat(Mono.zip(
                                    injection.thenReturn(true),
                                    onlyTheServerKnows.repeatWhenEmpty(polls -> polls.delayElements(TestServers.POLL)))
                            .block(PATIENCE))
                    .isNotNull();
            TestServers.await(Mono.fromSupplier(() -> !connection.isOpen()));
        }
    }

    private static Mono<Boolean> serverKnows(long client) {
        return test.servers
                .nodes()
                .control()
                .<String>ask(port, redis -> redis.clientList())
                .map(clients -> clients.contains("id=" + client + " "));
    }

    @Test
    @DisplayName("the command takes effect, its reply is lost, and the connection ends")
    void swallowsReplies() {
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            Mono<Void> injection =
                    test.fault("tcp swallowed reply, redis").inject(LONGEST).cache();
            injection.subscribe();
            assertThat(get(connection
                                    .commands(RedisReactiveCommands.factory())
                                    .incr("swallowed")
                                    .materialize())
                            .isOnError())
                    .isTrue();
            injection.block(PATIENCE);
            TestServers.await(Mono.fromSupplier(() -> !connection.isOpen()));
        }
        try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
            assertThat(connection.sync().get("swallowed")).isEqualTo("1");
        }
    }

    @Test
    void refusesConnections() {
        AtomicBoolean seen = new AtomicBoolean();
        // On a busy machine the fault can end before a client connects, so it repeats once the proxy is free again.
        Mono<Void> injection = test.fault("tcp refused, redis")
                .inject(LONGEST)
                .onErrorComplete(NotInjectedException.class)
                .repeatWhen(ends -> ends.takeWhile(end -> !seen.get()).delayElements(TestServers.POLL))
                .then();
        Mono<Boolean> refused = Mono.fromCallable(() -> {
                    try (StatefulRedisConnection<String, String> connection = test.connect(port)) {
                        return !connection.isOpen();
                    } catch (RedisConnectionException e) {
                        return true;
                    }
                })
                .subscribeOn(Schedulers.boundedElastic())
                .filter(met -> met)
                .repeatWhenEmpty(polls -> polls.delayElements(TestServers.POLL))
                .doOnNext(seen::set);
        assertThat(Mono.zip(injection.thenReturn(true), refused).block(PATIENCE))
                .isNotNull();
    }

    @Test
    @DisplayName("the same faults apply to PostgreSQL's connections")
    void harmsPostgres() {
        for (String kind : List.of("delay", "drop", "FIN", "RST", "half-open", "swallowed reply", "refused")) {
            var connection = test.connectPostgres();
            test.inject("tcp " + kind + ", postgres", new SplittableRandom(1));
            boolean survives = kind.equals("delay") || kind.equals("drop");
            TestServers.await(PostgresControl.query(connection, Integer.class, "SELECT 1")
                    .then(Mono.just(survives))
                    .onErrorReturn(!survives));
            Mono.from(connection.close()).onErrorComplete().block(PATIENCE);
        }
        var afterwards = test.connectPostgres();
        assertThat(PostgresControl.query(afterwards, Integer.class, "SELECT 1").blockLast(PATIENCE))
                .isEqualTo(1);
        Mono.from(afterwards.close()).block(PATIENCE);
    }

    private static Duration longestPing(String kind, StatefulRedisConnection<String, String> connection) {
        Mono<Void> injection = test.fault("tcp " + kind + ", redis").inject(LONGEST);
        return TestServers.longestCallDuring(
                injection, connection.commands(RedisReactiveCommands.factory()).ping());
    }
}
