package io.reactivelock.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Result;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpProxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The faults that both inbox consumers of docs/one-database.md survive, on a real broker and PostgreSQL. To run
 * {@link KafkaInboxTest} and {@link RabbitInboxTest}, set {@code REACTIVELOCK_KAFKA_EXECUTABLE} and
 * {@code REACTIVELOCK_RABBITMQ_EXECUTABLE} to the paths that {@code .ci/fetch kafka rabbitmq} prints.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class InboxContract {
    private final List<RunningConsumer> consumers = new ArrayList<>();
    private PostgresServer postgres;
    private ConnectionFactory database;
    Inbox inbox;
    String queue;

    abstract Queues queues();

    @BeforeAll
    void startDatabase() {
        postgres = PostgresServer.start();
        database = ConnectionFactories.get(postgres.r2dbcUrl());
        inbox = Deposits.inbox(database);
        sql("CREATE TABLE deposit (position serial, cents bigint NOT NULL)", Result::getRowsUpdated);
    }

    @AfterAll
    void stopDatabase() {
        postgres.close();
    }

    @BeforeEach
    void createQueue() throws Exception {
        sql("TRUNCATE deposit, fencing_guard_operation", Result::getRowsUpdated);
        queue = "deposits-" + UUID.randomUUID();
        queues().create(queue);
    }

    @AfterEach
    void stopConsumers() {
        consumers.forEach(RunningConsumer::stop);
        consumers.clear();
    }

    @ParameterizedTest
    @CsvSource({"ONCE, 1", "TRANSACTION, 2"})
    void consumerDiesBetweenCommitAndAcknowledgement(Protection protection, int effects, @TempDir Path folder)
            throws Exception {
        queues().publish(queue, "a", "100");
        Path log = folder.resolve("log");
        Process dying = DyingConsumer.start(queues(), queue, postgres.r2dbcUrl(), protection, log);
        try {
            assertThat(dying.waitFor(Await.LIMIT.toSeconds(), SECONDS)).isTrue();
            assertThat(dying.exitValue()).as(Files.readString(log)).isEqualTo(DyingConsumer.HALTED);
        } finally {
            dying.destroyForcibly();
        }
        assertThat(deposits()).containsExactly(100L);

        assertThat(start(protection.around(database, Deposits::book)).drain(1)).containsExactly("a");

        assertThat(deposits()).hasSize(effects).containsOnly(100L);
    }

    @ParameterizedTest
    @CsvSource({"ONCE, 1", "TRANSACTION, 2"})
    void producerSendsTwice(Protection protection, int effects) throws Exception {
        queues().publish(queue, "a", "100");
        queues().publish(queue, "a", "100");

        assertThat(start(protection.around(database, Deposits::book)).drain(2)).containsExactly("a", "a");

        assertThat(deposits()).hasSize(effects).containsOnly(100L);
    }

    /** Any transaction undoes the failed attempt, so this control has none. */
    @ParameterizedTest
    @CsvSource({"ONCE, 1", "AUTO_COMMIT, 2"})
    void workFailsOnceAfterItsWrite(Protection protection, int effects) throws Exception {
        queues().publish(queue, "a", "100");
        AtomicInteger attempts = new AtomicInteger();

        start(protection.around(
                        database,
                        (tx, body) -> Deposits.book(tx, body)
                                .then(
                                        attempts.incrementAndGet() == 1
                                                ? Mono.error(new IllegalStateException())
                                                : Mono.empty())))
                .drain(1);

        assertThat(attempts).hasValue(2);
        assertThat(deposits()).hasSize(effects).containsOnly(100L);
    }

    @ParameterizedTest
    @CsvSource({"ONCE, 1", "TRANSACTION, 2"})
    void replyToTheCommitIsLost(Protection protection, int effects) throws Exception {
        queues().publish(queue, "a", "100");
        try (TcpProxy proxy = TcpProxy.to(postgres.host(), postgres.port())) {
            ConnectionFactory proxied = ConnectionFactories.get(ConnectionFactoryOptions.parse(postgres.r2dbcUrl())
                    .mutate()
                    .option(ConnectionFactoryOptions.HOST, proxy.host())
                    .option(ConnectionFactoryOptions.PORT, proxy.port())
                    .build());
            AtomicInteger attempts = new AtomicInteger();
            RunningConsumer consumer = start(protection.around(
                    proxied,
                    (tx, body) -> Deposits.book(tx, body).then(Mono.fromRunnable(() -> {
                        if (attempts.incrementAndGet() == 1) {
                            proxy.connections().forEach(TcpFaults::swallowReplies);
                        }
                    }))));
            Await.until("the commit", () -> !deposits().isEmpty());
            proxy.connections().forEach(connection -> connection.cut(TcpFaults.Cut.RESET));

            assertThat(consumer.drain(1)).containsExactly("a");
            assertThat(proxy.accepted()).as("connections, one per attempt").isGreaterThan(1);
        }

        assertThat(deposits()).hasSize(effects).containsOnly(100L);
    }

    @Test
    void equalBodiesWithDifferentIdsBothCountAndAreAcknowledged() throws Exception {
        queues().publish(queue, "a", "100");
        queues().publish(queue, "b", "100");

        assertThat(start(inbox::handle).drain(2)).containsExactly("a", "b");

        assertThat(deposits()).containsExactly(100L, 100L);
        assertThat(start(inbox::handle).drain(0)).isEmpty();
    }

    @Test
    void poisonGoesToTheDeadLettersAndLeavesNoId() throws Exception {
        queues().publish(queue, null, "1");
        queues().publish(queue, "", "2");
        queues().publish(queue, "a\0b", "3");
        queues().publish(queue, "a", "four");
        queues().publish(queue, "a", "5");

        assertThat(start(inbox::handle).drain(5)).hasSize(5);

        assertThat(deposits()).containsExactly(5L);
        assertThat(queues().deadLetters(queue, 4)).containsExactlyInAnyOrder("1", "2", "3", "four");
    }

    @Test
    void lastingErrorStopsTheConsumerAndLosesNeitherMessageNorOrder() throws Exception {
        queues().publish(queue, "a", "1");
        queues().publish(queue, "b", "2");
        queues().publish(queue, "c", "3");
        RunningConsumer failing = start(Protection.ONCE.around(
                database,
                (tx, body) -> new String(body, UTF_8).equals("2")
                        ? Mono.error(new IllegalStateException("a bug"))
                        : Deposits.book(tx, body)));

        assertThatThrownBy(failing::awaitEnd).hasRootCauseMessage("a bug");
        assertThat(deposits()).containsExactly(1L);

        RunningConsumer restarted = start(inbox::handle);
        Await.until("the other deposits", () -> deposits().size() >= 3);
        assertThat(restarted.drain(2)).endsWith("b", "c");
        assertThat(deposits()).containsExactly(1L, 2L, 3L);
    }

    RunningConsumer start(BiPredicate<String, byte[]> handler) {
        return start(queues(), handler);
    }

    RunningConsumer start(Queues queues, BiPredicate<String, byte[]> handler) {
        RunningConsumer consumer = new RunningConsumer(queues, queue, handler);
        consumers.add(consumer);
        return consumer;
    }

    List<Long> deposits() {
        return sql("SELECT cents FROM deposit ORDER BY position", result -> result.map(row -> row.get(0, Long.class)));
    }

    private List<Long> sql(String sql, Function<Result, Publisher<Long>> values) {
        return Flux.usingWhen(
                        database.create(),
                        connection -> Flux.from(connection.createStatement(sql).execute())
                                .concatMap(values),
                        Connection::close)
                .collectList()
                .block(Await.LIMIT);
    }
}
