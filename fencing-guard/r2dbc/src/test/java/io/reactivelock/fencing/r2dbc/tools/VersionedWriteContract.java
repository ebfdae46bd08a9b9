package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.r2dbc.Outcome;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

abstract class VersionedWriteContract extends ToolScenarios {
    final VersionedWrite writes = VersionedWrite.create(pool, PATIENT);

    VersionedWriteContract(ToolDatabase database) {
        super(database);
    }

    @Test
    void losesNoneOfManyConcurrentWrites() { // T8
        insertAccount();
        VersionedWrite patient = writes.attempts(1_000, Duration.ofMillis(1), Duration.ofMillis(20));

        Flux.range(0, 60)
                .flatMap(i -> patient.write(this::account, amount -> amount + 1, this::write), 16)
                .then()
                .block(PATIENCE);

        assertThat(amount()).isEqualTo(60);
        assertThat(database.number("SELECT version FROM account WHERE id = '" + name + "'"))
                .isEqualTo(61);
    }

    @Test
    void aConflictNamesTheExpectedAndTheFoundVersion() { // T8
        insertAccount();
        AtomicInteger attempts = new AtomicInteger();
        String overtake = "UPDATE account SET version = version + 2 WHERE id = '" + name + "'";

        Outcome.of(writes.attempts(3, Duration.ofMillis(1), Duration.ofMillis(1))
                        .write(
                                this::account,
                                amount -> amount + attempts.incrementAndGet(),
                                (connection, changed) -> elsewhere(overtake).then(write(connection, changed))))
                .expectErrorSatisfies(e -> assertThat(e)
                        .isInstanceOf(VersionConflictException.class)
                        .hasMessage("version 5 was read, but the row has version 7; read it again"))
                .verify(PATIENCE);
        assertThat(attempts).hasValue(3);
        assertThat(amount()).isZero();
    }

    @Test
    void aDeletedRowYieldsAnEmptyRetryOrAConflictWithoutAVersion() { // T8
        insertAccount();
        String delete = "DELETE FROM account WHERE id = '" + name + "'";

        assertThat(writes.write(
                                this::account,
                                amount -> amount + 1,
                                (connection, changed) -> elsewhere(delete).then(write(connection, changed)))
                        .blockOptional(PATIENCE))
                .isEmpty();
        insertAccount();
        Outcome.of(writes.attempts(1, Duration.ofMillis(1), Duration.ofMillis(1))
                        .write(
                                this::account,
                                amount -> amount + 1,
                                (connection, changed) -> elsewhere(delete).then(write(connection, changed))))
                .expectErrorSatisfies(e -> assertThat(e)
                        .isInstanceOf(VersionConflictException.class)
                        .hasMessageContaining("the row has been deleted"))
                .verify(PATIENCE);
    }

    @Test
    void aWriteThatNeverMatchesIsNotRepeated() { // T8
        insertAccount();
        AtomicInteger attempts = new AtomicInteger();

        Outcome.of(writes.write(
                        this::account,
                        amount -> amount + 1,
                        (connection, changed) -> write(
                                connection, new Versioned<>(1_000L + attempts.incrementAndGet(), changed.value()))))
                .expectErrorSatisfies(e -> assertThat(e)
                        .hasMessageContaining("still has version 1")
                        .hasMessageContaining("WHERE clause"))
                .verify(PATIENCE);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void commitsWithTheCallersTransaction() { // T8
        insertAccount();
        Connection theirs = begin();

        assertThat(writes.write(theirs, this::account, amount -> amount + 7, this::write)
                        .block(PATIENCE))
                .isEqualTo(7);
        assertThat(amount()).isZero();
        commit(theirs);
        assertThat(amount()).isEqualTo(7);
    }

    @Test
    void theLastConflictIsReportedUnderOnErrorContinue() { // G11
        insertAccount();

        Outcome.of(writes.write(this::account, amount -> amount + 1, (connection, changed) -> Mono.just(0L))
                        .onErrorContinue((e, value) -> {
                            throw new AssertionError("the error was skipped", e);
                        }))
                .expectError(VersionConflictException.class)
                .verify(PATIENCE);
    }

    Flux<Versioned<Long>> account(Connection connection) {
        return Flux.from(connection
                        .createStatement(database.sql("SELECT version, amount FROM account WHERE id = ?"))
                        .bind(0, name)
                        .execute())
                .flatMap(result -> result.map(
                        row -> new Versioned<>(row.get("version", Long.class), row.get("amount", Long.class))));
    }

    Mono<Long> write(Connection connection, Versioned<Long> changed) {
        return rows(connection
                .createStatement(database.sql(
                        "UPDATE account SET amount = ?, version = version + 1 WHERE id = ? AND version = ?"))
                .bind(0, changed.value())
                .bind(1, name)
                .bind(2, changed.version()));
    }

    Mono<Void> elsewhere(String sql) {
        return Mono.<Void>fromRunnable(() -> database.execute(sql)).subscribeOn(Schedulers.boundedElastic());
    }
}
