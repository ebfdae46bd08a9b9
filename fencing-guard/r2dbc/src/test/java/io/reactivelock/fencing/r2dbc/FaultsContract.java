package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.fencing.r2dbc.GuardContract.assertKind;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Lost replies, lost connections and failing servers. */
@SuppressWarnings("this-escape") // the fields use only final methods of the base
public abstract class FaultsContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final FencingGuardOptions HASTY =
            PATIENT.lockTimeout(Duration.ofMillis(100)).replyTimeout(Duration.ofSeconds(1));
    final TcpProxy proxy = proxy();
    final GuardSubject direct = guard;

    protected FaultsContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void connect() {
        guard = behind(proxy, 2);
        await(direct.advance(resource, first));
    }

    @ParameterizedTest
    @EnumSource
    void reportsALostReplyToTheCommitAsUnknown(Cut cut) { // E9
        Mono<Void> write = guard.write(
                resource,
                first,
                connection -> insert(connection, "once").then(Mono.fromRunnable(proxy::swallowReplies)));
        Mono<Void> cutWhenCommitted = blocking(() -> {
            database.await(countWritten(), 1);
            proxy.cut(cut);
        });

        assertFails(Mono.when(write, cutWhenCommitted), Kind.UNKNOWN);
        proxy.heal();

        assertState(failure(guard.write(resource, first, it -> insert(it, "once"))), database.uniqueViolation());
        assertThat(written()).isEqualTo(1);
        awaitBorrowed(0);
    }

    @ParameterizedTest
    @EnumSource
    void reportsACommitCutAtAnyByteAsUnknown(Cut cut) { // E9
        for (int bytes : database.commitCuts()) {
            String op = "cut" + bytes;
            assertFails(
                    guard.write(
                            resource,
                            first,
                            connection -> insert(connection, op)
                                    .then(Mono.fromRunnable(() -> proxy.cutAfterRequestBytes(bytes, cut)))),
                    Kind.UNKNOWN);
            proxy.heal();

            await(guard.write(resource, first, connection -> insert(connection, op))
                    .onErrorComplete(e -> guard.sqlState(e).equals(database.uniqueViolation())));
        }
        assertThat(written()).isEqualTo(database.commitCuts().length);
        awaitBorrowed(0);
    }

    @Test
    void reportsALostReplyToFenceOffAsUnknown() { // O4
        guard = behind(proxy, 1);
        // Some drivers need an extra round trip to prepare a statement at its first use.
        await(guard.fenceOff(resource, 1));
        proxy.swallowReplies();

        Mono<Boolean> fenced = start(guard.fenceOff(resource, 40));
        database.await("SELECT token FROM fencing_guard WHERE resource = '" + resource + "'", 40);
        proxy.refuse();
        proxy.cut(Cut.RESET);

        allFail(Flux.just(fenced), e -> assertKind(e, Kind.UNKNOWN));
        proxy.heal();
        assertThat(await(guard.fenceOff(resource, 40))).isTrue();
    }

    @Test
    void reportsASilentAdvanceAsTransientAndAcceptsItsRepeat() { // E3, E9, E13
        GuardSubject hasty = guard.with(HASTY);
        FencingToken next = second;
        await(guard.with(HASTY.replyTimeout(PATIENCE)).advance(resource, first));
        awaitBorrowed(0);
        proxy.swallowReplies();
        proxy.refuse(); // a login whose reply is swallowed would keep its place in the pool after the healing

        Throwable silence = failure(hasty.advance(resource, next));
        assertKind(silence, Kind.TRANSIENT);
        // The same short timeout limits the wait for the pool, which a slow machine can reach before anything is sent.
        if (String.valueOf(silence.getMessage()).contains("no connection within")) {
            assertThat(database.highest(resource)).isEqualTo(first.value());
        } else {
            assertThat(silence).hasMessageContaining("unconfirmed");
        }
        proxy.heal();

        await(guard.advance(resource, next));
        assertThat(database.highest(resource)).isEqualTo(34);
        awaitBorrowed(0);
    }

    @ParameterizedTest
    @EnumSource
    void reportsALossBeforeTheCommitAsTransient(Cut cut) { // E9
        await(guard.advance(resource, first));
        GuardSession holding = begin(READ_COMMITTED);
        await(direct.check(holding, resource, first));
        Mono<Void> cutWhileWaiting = blocking(() -> {
            database.awaitBlocked("fencing_guard_check", 1);
            proxy.refuse();
            proxy.cut(cut);
        });

        assertFails(Mono.when(guard.write(resource, first, this::insert), cutWhileWaiting), Kind.TRANSIENT);
        assertThat(written()).isZero();
        awaitBorrowed(0);
    }

    @Test
    void aKilledSessionRollsBackAndFreesTheFence() { // E14
        for (int i = 0; i < ReplyDelay.rounds(8, 2); i++) {
            FencingToken next = Database.token(34 + i);
            await(direct.advance(resource, next));
            Outcome.of(guard.write(
                            resource,
                            next,
                            connection -> insert(connection)
                                    .then(connection.number(database.sessionId()))
                                    .flatMap(id -> blocking(() -> database.kill(id)))))
                    // The outcome is unknown, unless the driver saw the connection close before the commit.
                    .expectErrorSatisfies(e -> assertThat(e)
                            .isInstanceOfSatisfying(
                                    FencingGuardException.class,
                                    failed -> assertThat(failed.kind()).isIn(Kind.TRANSIENT, Kind.UNKNOWN)))
                    .verify(PATIENCE);
        }
        await(direct.advance(resource, Database.token(60)));
        assertThat(written()).isZero();
        awaitBorrowed(0);
    }

    @Test
    void reportsAnUnreachableServer() { // G7
        proxy.refuse();

        everyCallIsTransient(guard.with(HASTY));
        proxy.close();
        everyCallIsTransient(guard.with(HASTY));
    }

    @Test
    void namesTheRemedyForAMissingSchema() { // E8
        D empty = empty();
        empty.execute("CREATE TABLE log (op int)");
        GuardSubject early = opened(empty, Map.of());
        GuardSession open = begin(early, READ_COMMITTED);

        allFail(
                Flux.just(
                        early.advance(resource, first),
                        early.check(open, resource, first),
                        early.write(resource, first, this::insert),
                        early.highestToken(resource),
                        early.update(resource, first, DELETE_NONE)),
                e -> {
                    assertKind(e, Kind.PERMANENT);
                    assertThat(e).hasMessageContaining("createSchema()");
                });
    }

    @Test
    void reportsASilentUpdateAsUnknownAndReplacesItsConnection() { // E9, G7, G10
        database.execute("INSERT INTO log (resource, seq) VALUES ('" + resource + "', 0)");
        guard = behind(proxy, 1).with(HASTY.replyTimeout(PATIENCE));
        String sum = "SELECT sum(seq) FROM log WHERE resource = '" + resource + "'";
        long session = sessionOf(guard);
        await(guard.update(resource, first, addOne(), resource));
        // The replies before the withheld one must arrive within this time.
        Mono<Long> silent = guard.with(HASTY.replyTimeout(Duration.ofSeconds(20)))
                .update(resource, first, addOne(), resource)
                .cache();

        withholdLastReply(proxy, () -> start(silent), () -> database.number(sum) == 2);

        assertFails(silent, Kind.UNKNOWN, "may have been committed");
        proxy.heal();
        awaitBorrowed(0);
        assertThat(sessionOf(guard)).isNotEqualTo(session);
        await(guard.update(resource, first, DELETE_NONE));
        assertThat(database.number(sum)).isEqualTo(2);
    }

    @Test
    void reportsAQueuedCheckAsTransientWhenTheConnectionBreaks() { // E9
        GuardSession session = begin(READ_COMMITTED);
        proxy.holdReplies();
        start(insert(session));
        Mono<Void> check = start(guard.check(session, resource, first));

        proxy.cut(Cut.RESET);

        assertFails(check, Kind.TRANSIENT, "before the commit");
    }

    /** Returns a write that the guard sends as one statement. */
    abstract String addOne();

    void everyCallIsTransient(GuardSubject down) {
        allFail(
                Flux.just(
                        down.createSchema(),
                        down.advance(resource, first),
                        down.write(resource, first, this::insert),
                        down.update(resource, first, DELETE_NONE)),
                e -> assertKind(e, Kind.TRANSIENT));
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends FaultsContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Override
        String addOne() {
            return "INSERT INTO log (resource, seq) VALUES ($1, 1)";
        }

        @Test
        void aWriteSendsItsBeginAndItsCheckTogether() { // E5
            guard = behind(proxy, 1);
            // Some drivers need an extra round trip to prepare a statement at its first use.
            await(guard.write(resource, first, connection -> insert(connection, "before")));
            proxy.holdReplies();

            Mono<Void> write = start(guard.write(resource, first, connection -> insert(connection, "after")));
            database.await(
                    "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'"
                            + " AND query LIKE '%fencing_guard_check%' AND application_name = '" + database.schema()
                            + "'",
                    1);
            proxy.releaseReplies();

            // The statement and the commit follow, for three round trips in all.
            await(write);
            assertThat(written()).isEqualTo(2);
        }

        @Test
        void replacesAConnectionThatTheServerTerminates() { // E14, G7
            guard = behind(proxy, 1);
            long session = sessionOf(guard);
            GuardSession holding = begin(direct, READ_COMMITTED);
            await(direct.check(holding, resource, first));
            Mono<Void> advance = start(guard.advance(resource, second));
            database.awaitBlocked("fencing_guard_advance", 1);
            // The driver reads the server's error long before it sees the connection close.
            proxy.drainRepliesSlowly(1024, Duration.ofMillis(500));
            database.kill(session);
            // The guard repeats the advance on a new connection. That attempt fails too, and the first may have
            // counted.
            String repeat = "FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND application_name = '"
                    + database.schema() + "' AND pid <> " + session;
            database.await("SELECT count(*) " + repeat, 1);
            database.execute("SELECT pg_cancel_backend(pid) " + repeat);

            assertFails(advance, Kind.TRANSIENT, "unconfirmed");

            await(holding.rollback());
            await(guard.advance(resource, second));
        }

        @Test
        void keepsTheCommittedFenceAfterAServerCrash() { // E14
            try (PostgresServer own = PostgresServer.start(Map.of("fsync", "on"))) {
                Database crashing = Database.create(own);
                GuardSubject onCrashing = opened(crashing, Map.of());
                await(onCrashing.advance(resource, first));
                await(onCrashing.advance(resource, Database.token(34)));
                FencingToken last = Database.token(35);
                await(onCrashing.advance(resource, last));

                // When one of its processes is killed, PostgreSQL restarts and recovers from its log.
                assertFails(
                        onCrashing.write(
                                resource,
                                last,
                                connection -> insert(connection)
                                        .then(connection.number("SELECT pg_backend_pid()::bigint"))
                                        .doOnNext(pid -> ProcessHandle.of(pid)
                                                .orElseThrow()
                                                .destroyForcibly())),
                        Kind.UNKNOWN);

                assertThat(failure(onCrashing
                                .advance(resource, Database.token(34))
                                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(20))
                                        .filter(e ->
                                                e instanceof FencingGuardException failed && failed.isTransient()))))
                        .isInstanceOfSatisfying(
                                StaleTokenException.class,
                                stale -> assertThat(stale.highest()).isEqualTo(35));
                assertThat(crashing.number(countWritten())).isZero();
                await(onCrashing.write(resource, last, this::insert));
            }
        }

        @Test
        void rejectsWritesAfterTheFenceTableIsEmptied() { // E8
            Database other = Database.create(database.server());
            GuardSubject onOther = opened(other, Map.of());
            await(onOther.advance(resource, first));
            other.execute(
                    "SET session_replication_role = replica; TRUNCATE fencing_guard; RESET session_replication_role");

            allFail(
                    Flux.just(
                            onOther.write(resource, first, this::insert), onOther.update(resource, first, DELETE_NONE)),
                    e -> {
                        assertKind(e, Kind.PERMANENT);
                        assertThat(e).hasMessageContaining("no fence row");
                    });
            other.execute("DROP TABLE fencing_guard");
            assertThat(failure(onOther.advance(resource, first))).hasMessageContaining("createSchema()");
        }

        @Test
        void rejectsEveryCallOnAReadOnlyServer() { // E18
            GuardSubject readOnly = opened(database, Map.of("default_transaction_read_only", "on"));
            GuardSession open = begin(readOnly, READ_COMMITTED);

            // The calls fail even with the highest token, which the primary would accept.
            allFail(
                    Flux.just(
                            readOnly.advance(resource, first),
                            readOnly.write(resource, first, this::insert),
                            readOnly.update(resource, first, DELETE_NONE)),
                    e -> {
                        assertKind(e, Kind.TRANSIENT);
                        assertThat(e).hasMessageContaining("not the primary");
                    });
            // the guard cannot replace the caller's connection, and leaves it open
            allFail(Flux.just(readOnly.check(open, resource, first)), e -> assertKind(e, Kind.PERMANENT));
            await(open.run("ROLLBACK"));
        }

        @Test
        void keepsTheConnectionWhenTheWorkMakesItsTransactionReadOnly() { // G10
            GuardSubject single = behind(proxy, 1);
            long session = sessionOf(single);

            assertState(
                    failure(single.write(
                            resource,
                            first,
                            it -> it.run("SET TRANSACTION READ ONLY").then(insert(it)))),
                    "25006");

            await(single.write(resource, first, this::insert));
            assertThat(sessionOf(single)).isEqualTo(session);
        }
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends FaultsContract<MySqlGuardDatabase> {

        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Override
        String addOne() {
            return "UPDATE log SET seq = seq + 1 WHERE resource = $1";
        }

        @Test
        void reportsADeadlockAsTransientAndCommitsNoWorkThatIgnoresOne() { // E4, E5
            database.user()
                    .execute(
                            "CREATE TABLE rival (id INT PRIMARY KEY, quantity INT)",
                            "INSERT INTO rival (id) VALUES (1), (2), (3), (4), (5), (6), (7), (8)");
            String blocked = "UPDATE IGNORE rival SET quantity = 2 WHERE id = 1";

            assertFails(deadlocked(direct.update(resource, first, blocked)), Kind.TRANSIENT, "Deadlock");
            assertFails(
                    deadlocked(direct.write(
                            resource,
                            first,
                            it -> it.run(blocked).onErrorComplete().then(insert(it)))),
                    Kind.PERMANENT,
                    "ended the transaction");
            assertThat(written()).isZero();
        }

        @ParameterizedTest
        @ValueSource(ints = {1037, 1038, 1041, 1114})
        void replacesTheConnectionAfterALackOfMemoryOrSpace(int number) { // E9, G10
            MySqlGuardDatabase there = another();
            GuardSubject starved = single(there);
            await(starved.advance(resource, first));
            long session = sessionOf(starved);
            there.root()
                    .execute("CREATE TRIGGER failing BEFORE UPDATE ON fencing_guard FOR EACH ROW"
                            + " SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = " + number);

            assertFails(starved.advance(resource, second), Kind.TRANSIENT, "out of memory or space");
            assertThat(sessionOf(starved)).isNotEqualTo(session);
            assertFails(starved.write(resource, first, this::insert), Kind.TRANSIENT, "out of memory or space");
        }

        private Mono<?> deadlocked(Mono<?> call) {
            // the server spares the transaction that has written more
            GuardSession rival = begin(direct, READ_COMMITTED);
            await(rival.run("UPDATE rival SET quantity = 1"));
            Mono<?> victim = start(call);
            database.awaitBlocked("UPDATE IGNORE", 1);
            await(rival.run("SELECT token FROM fencing_guard WHERE resource = '" + resource + "' FOR UPDATE")
                    .then(rival.rollback()));
            return victim;
        }
    }
}
