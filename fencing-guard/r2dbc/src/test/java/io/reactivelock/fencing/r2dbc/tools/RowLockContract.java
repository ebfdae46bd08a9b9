package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcBadGrammarException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.Outcome;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

abstract class RowLockContract extends ToolScenarios {
    final String select = database.sql("SELECT amount FROM account WHERE id = ? FOR UPDATE");
    final RowLock rows = RowLock.create(pool, PATIENT);

    RowLockContract(ToolDatabase database) {
        super(database);
    }

    @Test
    void holdersRunInTurnAndReadTheLastCommittedRow() { // T1
        insertAccount();

        Flux.range(0, 100)
                .flatMap(i -> withAccount(rows, select, (it, amount) -> set(it, amount + 1)), 16)
                .then()
                .block(PATIENCE);

        assertThat(amount()).isEqualTo(100);
    }

    @Test
    void runsNoWorkIfNoRowMatches() {
        assertThat(withAccount(rows, select, (it, amount) -> Mono.just("worked"))
                        .blockOptional(PATIENCE))
                .isEmpty();
    }

    @Test
    void reportsALockTimeoutAndNowaitAsTransient() { // T3
        insertAccount();
        Connection holder = begin();
        lock(holder, select).block(PATIENCE);

        for (String impatient : List.of(select, select + " NOWAIT")) {
            Outcome.of(withAccount(RowLock.create(pool, HASTY), impatient, (it, amount) -> Mono.empty()))
                    .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                    .verify(PATIENCE);
        }
        Connection joined = begin();
        database.setLockTimeout(joined, 77);
        Database.run(joined, "SAVEPOINT earlier").block(PATIENCE);
        Outcome.of(lock(joined, select + " NOWAIT"))
                .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                .verify(PATIENCE);
        Database.run(joined, "ROLLBACK TO earlier").block(PATIENCE);
        assertThat(lock(joined, select + " SKIP LOCKED").block(PATIENCE)).isEmpty();
        assertThat(database.lockTimeoutMillis(joined)).isEqualTo(77_000);
    }

    @Test
    void skipLockedGivesEachRowToOneWorker() { // T2
        database.execute(IntStream.range(0, 30)
                .mapToObj(i -> "('" + name + i + "', 1, 0)")
                .collect(Collectors.joining(",", "INSERT INTO account VALUES ", "")));
        String free =
                database.sql("SELECT id FROM account WHERE id LIKE ? AND amount = 0 LIMIT 3 FOR UPDATE SKIP LOCKED");

        Mono<Long> few = rows.withRows(
                free,
                it -> it.bind(0, name + "%"),
                row -> row.get(0, String.class),
                (connection, ids) -> Flux.fromIterable(ids)
                        .concatMap(id -> Database.run(
                                connection, "UPDATE account SET amount = amount + 1 WHERE id = '" + id + "'"))
                        .then(Mono.just((long) ids.size())));
        Long taken = Flux.range(0, 4)
                .flatMap(i -> few.repeat(30))
                .reduce(0L, Long::sum)
                .block(PATIENCE);

        assertThat(taken).isEqualTo(30);
        assertThat(database.number("SELECT count(*) FROM account WHERE id LIKE '" + name + "%' AND amount = 1"))
                .isEqualTo(30);
    }

    @Test
    void aCancelledWaiterLeavesTheQueueOnTheServer() { // T4
        insertAccount();
        Connection holder = begin();
        lock(holder, select).block(PATIENCE);
        Disposable waiting =
                withAccount(rows, select, (it, amount) -> set(it, 7)).subscribe();
        awaitWaiting(1);

        waiting.dispose();

        awaitWaiting(0);
        awaitNoneAcquired();
        commit(holder);
        assertThat(amount()).isZero();
    }

    @Test
    void aDeadlockIsTransient() { // T5
        insertAccount();
        Connection one = begin();
        Connection two = begin();
        TransactionLock names = TransactionLock.create(pool, PATIENT);
        lock(one, select).then(names.lock(two, name)).block(PATIENCE);

        List<Boolean> locked = Mono.zip(
                        names.lock(one, name)
                                .thenReturn(true)
                                .onErrorResume(
                                        e -> onlyTransient(e).delayUntil(failed -> Database.run(one, "ROLLBACK"))),
                        lock(two, select)
                                .thenReturn(true)
                                .onErrorResume(
                                        e -> onlyTransient(e).delayUntil(failed -> Database.run(two, "ROLLBACK"))))
                .map(both -> List.of(both.getT1(), both.getT2()))
                .block(PATIENCE);

        assertThat(locked).containsExactlyInAnyOrder(true, false);
    }

    @Test
    void passesOnATypeErrorOfTheRowFunction() {
        insertAccount();

        Outcome.of(rows.withRows(
                        select, it -> it.bind(0, name), row -> row.get(0, UUID.class), (it, found) -> Mono.empty()))
                .expectErrorSatisfies(e -> assertThat(e).isNotInstanceOf(FencingGuardException.class))
                .verify(PATIENCE);
    }

    @Test
    void passesOnErrorsOfTheSelectAndRequiresALockingClause() {
        Outcome.of(withAccount(rows, select.replace("amount", "nothing"), (it, amount) -> Mono.empty()))
                .expectError(R2dbcBadGrammarException.class)
                .verify(PATIENCE);
        assertThatThrownBy(() -> withAccount(rows, select.replace(" FOR UPDATE", ""), (it, amount) -> Mono.empty()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("FOR UPDATE");
    }

    <T> Mono<T> withAccount(RowLock with, String sql, BiFunction<Connection, Long, Mono<T>> work) {
        return with.withRows(
                sql,
                it -> it.bind(0, name),
                row -> row.get(0, Long.class),
                (connection, amounts) -> work.apply(connection, amounts.get(0)));
    }

    Mono<List<Long>> lock(Connection connection, String sql) {
        return rows.lock(connection, sql, it -> it.bind(0, name), row -> row.get(0, Long.class));
    }
}
