package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.Outcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@code TransactionLock} on MySQL: the shared tests, and tests of its table and of snapshots. */
abstract class MySqlTransactionLockContract extends TransactionLockContract {
    private final MySqlToolDatabase mysql;

    MySqlTransactionLockContract(MySqlToolDatabase database) {
        super(database);
        this.mysql = database;
    }

    @Test
    @DisplayName("T1: at REPEATABLE READ, a holder that locks first reads the commit that it waited for")
    void readsTheCommitAfterItsWait() {
        insertAccount();
        Connection holder = begin();
        Connection waiter = begin("REPEATABLE READ");
        locks.lock(holder, name).then(increment(holder)).block(PATIENCE);
        assertThat(locks.tryLock(waiter, name).block(PATIENCE)).isFalse();
        CompletableFuture<Long> seen = TransactionLock.create(pool, PATIENT)
                .lock(waiter, name)
                .then(read(waiter))
                .toFuture();
        awaitWaiting(1);

        commit(holder);

        assertThat(seen.join()).isEqualTo(1);
        locks.lock(waiter, name, name + ":other").block(PATIENCE);
    }

    @Test
    @DisplayName("T1: a snapshot that is older than the last holder's commit is rejected")
    void rejectsAnOldSnapshot() {
        insertAccount();
        Connection waiting = begin("REPEATABLE READ");
        Connection trying = begin("REPEATABLE READ");
        read(waiting).then(read(trying)).block(PATIENCE);
        locks.withLock(name, this::increment).block(PATIENCE);

        Outcome.of(locks.lock(waiting, name))
                .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                .verify(PATIENCE);
        Database.run(waiting, "ROLLBACK").block(PATIENCE);
        Outcome.of(locks.tryLock(trying, name))
                .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("T2: a try of several names in the caller's transaction is rejected, because it could keep some")
    void rejectsATryOfSeveralNames() {
        Connection trying = begin();

        assertThatThrownBy(() -> locks.tryLock(trying, "a", "b"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("tryWithLock");
    }

    @Test
    @DisplayName("T2: many names lock only their own rows, also at REPEATABLE READ")
    void manyNamesBlockNoOther() {
        String[] names = IntStream.range(0, 1_500).mapToObj(i -> "many:" + i).toArray(String[]::new);
        locks.lock(begin("REPEATABLE READ"), names).block(PATIENCE);

        long locked =
                List.of(names).stream().map(SlotTableLock::slot).distinct().count();
        assertThat(database.number(
                        "SELECT COUNT(*) FROM (SELECT slot FROM fencing_guard_slot FOR UPDATE SKIP LOCKED) AS free"))
                .isEqualTo(65_537 - locked);
        locks.createSchema().block(PATIENCE);
    }

    @Test
    @DisplayName("T3: the caller's timeout is restored after a timeout and after a cancel")
    void restoresTheTimeoutAfterAFailure() {
        locks.lock(begin(), name).block(PATIENCE);
        Connection joined = begin();
        database.setLockTimeout(joined, 77);
        TransactionLock hasty = TransactionLock.create(pool, HASTY);

        Outcome.of(hasty.lock(joined, name))
                .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                .verify(PATIENCE);
        assertThat(database.lockTimeoutMillis(joined)).isEqualTo(77_000);

        hasty.lock(joined, name).subscribe().dispose();
        assertThat(database.lockTimeoutMillis(joined)).isEqualTo(77_000);
    }

    @Test
    @DisplayName("T3: a connection returns to its pool with its own settings")
    void leavesNoSetting() {
        ConnectionPool one = Database.pool(mysql.starting("SET innodb_lock_wait_timeout = 77, wait_timeout = 888"), 1);
        TransactionLock ofOne = TransactionLock.create(one);
        String settings =
                "SELECT CAST(@@autocommit * 1000000 + @@innodb_lock_wait_timeout * 1000 + @@wait_timeout AS SIGNED)";
        Mono<Long> inPool =
                Mono.usingWhen(one.create(), it -> Database.query(it, settings).single(), Connection::close);

        assertThat(ofOne.withLock(name, it -> Database.query(it, settings)).block(PATIENCE))
                .isEqualTo(5_030);
        assertThat(inPool.block(PATIENCE)).isEqualTo(1_077_888);
        Outcome.of(ofOne.withLock(name, it -> Mono.error(new IllegalStateException("work"))))
                .expectErrorMessage("work")
                .verify(PATIENCE);
        assertThat(inPool.block(PATIENCE)).isEqualTo(1_077_888);
        one.close().block(PATIENCE);
    }

    @Test
    @DisplayName("A lock and an operation each need at most four queries, including the work's query")
    void needsFourQueries() {
        insertAccount();
        ConnectionPool one = Database.pool(database.factory(), 1);
        Once once = Once.create(one, name);
        Mono<Long> queries = Mono.usingWhen(
                one.create(),
                it -> Flux.from(it.createStatement("SHOW SESSION STATUS LIKE 'Questions'")
                                .execute())
                        .concatMap(result -> result.map(row -> Long.parseLong("" + row.get(1, String.class))))
                        .single(),
                Connection::close);
        once.run("meets the session", it -> Mono.empty()).block(PATIENCE);

        for (Mono<?> call : List.of(
                TransactionLock.create(one).withLock(name, it -> set(it, 1)),
                once.run("plain", it -> set(it, 2)),
                once.remember("with a result", it -> set(it, 3).thenReturn("done")))) {
            long before = queries.block(PATIENCE);
            call.block(PATIENCE);
            assertThat(queries.block(PATIENCE) - before - 1).isBetween(3L, 4L);
        }
        one.close().block(PATIENCE);
    }

    @Test
    @DisplayName("T3: the lock timeout overrides a shorter session timeout, which the work keeps")
    void overridesAShorterTimeout() {
        Connection holder = begin();
        locks.lock(holder, name).block(PATIENCE);
        CompletableFuture<Long> ofWork = TransactionLock.create(
                        mysql.starting("SET innodb_lock_wait_timeout = 1"), PATIENT)
                .withLock(name, it -> Database.query(it, "SELECT CAST(@@innodb_lock_wait_timeout AS SIGNED)"))
                .toFuture();
        awaitWaiting(1);
        Database.run(holder, "DO SLEEP(2.2)").block(PATIENCE);

        commit(holder);

        assertThat(ofWork.join()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "ROLLBACK", "DROP TABLE IF EXISTS nothing"})
    @DisplayName("E5: work that ends the transaction fails, and its later writes are rolled back")
    void rollsBackWritesWithoutTheLock(String end) {
        insertAccount();

        Outcome.of(locks.withLock(name, it -> Database.run(it, end).then(set(it, 7))))
                .expectErrorSatisfies(e -> {
                    assertKind(e, Kind.PERMANENT);
                    assertThat(e).hasMessageContaining("ended the transaction");
                })
                .verify(PATIENCE);
        assertThat(amount()).isZero();
    }

    @Test
    @DisplayName("T1: another program takes the same lock with the statement of the manual")
    void locksTheSlotThatTheManualDocuments() {
        Connection holder = begin();
        Database.run(
                        holder,
                        "UPDATE fencing_guard_slot SET turns = turns + 1" + " WHERE slot = CAST(CONV(LEFT(SHA2('" + name
                                + "', 256), 4), 16, 10) AS SIGNED)")
                .block(PATIENCE);

        assertThat(locks.tryLock(begin(), name).block(PATIENCE)).isFalse();
    }

    @Test
    @DisplayName("T2: a table without its rows is an error, never a held or a free lock")
    void reportsAnIncompleteTable() {
        database.execute("DELETE FROM fencing_guard_slot WHERE slot IN (65536, " + SlotTableLock.slot(name) + ")");
        List<Mono<?>> calls = List.of(
                locks.withLock(name, it -> Mono.just(1)),
                locks.tryWithLock(List.of(name), it -> Mono.just(1)),
                locks.lock(begin(), name));
        try {
            for (Mono<?> call : calls) {
                Outcome.of(call)
                        .expectErrorSatisfies(e -> {
                            assertKind(e, Kind.PERMANENT);
                            assertThat(e).hasMessageContaining("TransactionLock.createSchema()");
                        })
                        .verify(PATIENCE);
            }
        } finally {
            Mono.when(locks.createSchema(), locks.createSchema()).block(PATIENCE);
        }
        assertThat(locks.withLock(name, it -> Mono.just(1)).block(PATIENCE)).isEqualTo(1);
    }
}
