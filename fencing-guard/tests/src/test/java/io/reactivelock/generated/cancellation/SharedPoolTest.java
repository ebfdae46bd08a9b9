package io.reactivelock.generated.cancellation;

import static io.reactivelock.Waiting.polling;
import static io.reactivelock.generated.cancellation.R2dbcBank.execute;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.fencing.r2dbc.internal.UnlockedAcquisition;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Server;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetSocketAddress;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.publisher.TestPublisher;
import reactor.test.publisher.TestPublisher.Violation;

/** Locked and unlocked callers share an R2DBC pool of one connection, and abandon statements and transactions there. */
@Tag("full")
class SharedPoolTest extends VirtualTimeFixture {
    /** A reply timeout that starts just after the clock has jumped still elapses within a test's wait. */
    private static final FencingGuardOptions OPTIONS = Patience.OPTIONS
            .cleanupAge(Duration.ZERO)
            .lockTimeout(Patience.LIMIT.dividedBy(4))
            .replyTimeout(Patience.LIMIT.dividedBy(2));

    private static final String WARNING = "a connection with an open transaction";
    private static final String BLOCKED_WRITE = "UPDATE contended SET n = 2";

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final MySqlExtension MARIADB = MySqlExtension.of(MySqlFlavour.MARIADB);

    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private TcpProxy proxy;
    private Database database;
    private ConnectionPool pool;
    private R2dbcFencingGuard guard;
    private Mono<Connection> fenced;
    private Mono<Connection> unlocked;

    static Stream<Pair> drivers() {
        return Pair.ALL.stream().filter(pair -> !pair.isVertx() && pair.server() != Server.MYSQL);
    }

    private void open(Pair pair) throws SQLException {
        database = Database.create(pair, server -> {
            proxy = TcpProxy.to(server.getHostString(), server.getPort());
            return InetSocketAddress.createUnresolved(proxy.host(), proxy.port());
        });
        database.execute(
                "CREATE TABLE booking (transfer int)",
                "CREATE TABLE contended (n int)",
                "INSERT INTO contended VALUES (0)");
        pool = R2dbcBank.pool(database, 1);
        fenced = new CheckedConnections(pool, context -> null).create(pool.create());
        unlocked = new UnlockedAcquisition(pool.create(), () -> R2dbcPool.runner(pool, OPTIONS));
        guard = R2dbcFencingGuard.create(pool, OPTIONS);
        await("the schema", guard.createSchema());
    }

    @AfterEach
    void close() throws SQLException {
        await("the end of the client and the pool", locks.close().then(pool.disposeLater()));
        database.close();
        proxy.close();
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("G12: a discarded connection leaves no statement running")
    void stopsTheStatementOfADiscardedConnection(Pair pair) throws SQLException {
        open(pair);
        String waitLong = pair.isPostgres() ? "SET lock_timeout = 0" : "SET innodb_lock_wait_timeout = 3600";
        Function<Connection, Mono<Void>> write =
                connection -> execute(connection, waitLong).then(execute(connection, BLOCKED_WRITE));
        Function<Connection, Mono<Void>> rollBack = connection ->
                Mono.from(connection.rollbackTransaction()).onErrorComplete().then(Mono.from(connection.close()));
        await("a call that reads the session's address", locked(Mono.empty()));
        // The guard has sent none of its own calls over the replacement.
        Mono<Void> replaceConnection = Mono.usingWhen(
                pool.create(),
                pooled -> Mono.from(((Connection) ((Wrapped<?>) pooled).unwrap()).close()),
                Connection::close);

        try (java.sql.Connection blocker = lockTheRow()) {
            for (Mono<Void> request : List.of(
                    unlocked.flatMap(transaction(write)),
                    locked(Mono.usingWhen(fenced, write, Connection::close)),
                    locked(Mono.usingWhen(fenced, transaction(write), rollBack)),
                    locked(replaceConnection.then(Mono.usingWhen(fenced, transaction(write), Connection::close))))) {
                abandonWhenBlocked(request, BLOCKED_WRITE);

                until("the end of the statement", () -> running(BLOCKED_WRITE) == 0);
            }
            blocker.rollback();
        }
        assertThat(database.execute("SELECT n FROM contended FOR UPDATE")).containsExactly("0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("G12, E10: a discarded connection completes its commit")
    void letsTheCommitOfADiscardedConnectionFinish(boolean isLocked) throws SQLException {
        open(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        database.execute(
                "CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN " + BLOCKED_WRITE
                        + "; RETURN NULL; END'",
                "CREATE CONSTRAINT TRIGGER touch AFTER INSERT ON booking INITIALLY DEFERRED FOR EACH ROW"
                        + " EXECUTE FUNCTION touch()");
        Function<Connection, Mono<Void>> work = transaction(connection -> execute(connection, Bank.insert(1)));

        try (java.sql.Connection blocker = lockTheRow()) {
            abandonWhenBlocked(
                    isLocked ? locked(Mono.usingWhen(fenced, work, Connection::close)) : unlocked.flatMap(work),
                    "COMMIT");
            blocker.rollback();
        }

        until("the end of the commit", () -> running("COMMIT") == 0);
        assertThat(bookings()).containsExactly("1");
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("G7: the cleanup of a cancelled BEGIN ends without a reply")
    void discardsAConnectionWhoseCancelledBeginGetsNoReply(Pair pair) throws SQLException {
        open(pair);
        Connection connection = Patience.await("a connection", unlocked);
        proxy.holdReplies();
        Mono.from(connection.beginTransaction()).subscribe().dispose();
        Mono.from(connection.close()).subscribe();

        time.advanceTimeBy(OPTIONS.replyTimeout());
        proxy.releaseReplies();

        await("the next borrower", insert(unlocked));
        assertThat(bookings()).containsExactly("1");
        assertThat(log.getErrContent()).contains("Could not roll back a cancelled transaction");
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("G7: a transaction without a lock sends the same bytes as on the plain pool")
    void sendsNothingUnlessATransactionIsCancelled(Pair pair) throws SQLException {
        open(pair);

        assertThat(bytesOfATransaction(unlocked)).isPositive().isEqualTo(bytesOfATransaction(pool.create()));
    }

    @Test
    @DisplayName("G7: a connection returns to the pool if it arrives although its request was cancelled")
    void releasesAConnectionThatArrivesAfterACancel() throws SQLException {
        open(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        Connection late = Patience.await("the only connection", pool.create());
        TestPublisher<Connection> request = TestPublisher.createNoncompliant(Violation.DEFER_CANCELLATION);
        Mono<Connection> acquisition = new UnlockedAcquisition(request, () -> R2dbcPool.runner(pool, OPTIONS));
        acquisition.subscribe().dispose();

        request.emit(late);

        await("the next borrower", insert(unlocked));
        assertThat(bookings()).containsExactly("1");
    }

    @Test
    @DisplayName("G7: a caller without a lock can take the first value of its request, and unwrap the driver")
    void keepsTheConnectionUsableAfterACancelInOnNext() throws SQLException {
        open(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        Connection connection =
                Patience.await("a connection", unlocked.flux().hide().next());

        await(
                "a transaction",
                transaction(same -> execute(same, Bank.insert(1))).apply(connection));

        assertThat(bookings()).containsExactly("1");
        assertThat(((Wrapped<?>) connection).unwrap().getClass().getPackageName())
                .isEqualTo("io.r2dbc.postgresql");
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("G7: a caller without a lock can take a begun transaction from a Flux, which cancels its request")
    void keepsATransactionThatIsTakenFromAFlux(Pair pair) throws SQLException {
        open(pair);

        await(
                "a transaction",
                Mono.usingWhen(
                        begunTransaction(),
                        tx -> execute(tx, Bank.insert(1)),
                        tx -> Mono.from(tx.commitTransaction()).then(Mono.from(tx.close()))));
        await("the next borrower", insert(unlocked));
        time.advanceTimeBy(OPTIONS.replyTimeout());

        assertThat(bookings()).containsExactly("1", "1");
        assertThat(log.getErrContent()).doesNotContain("was not closed");
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("G7: a transaction that is taken from a Flux and never closed is rolled back")
    void rollsBackAnAbandonedTransactionFromAFlux(Pair pair) throws SQLException {
        open(pair);
        await("an uncommitted write", begunTransaction().next().flatMap(tx -> execute(tx, Bank.insert(2))));

        time.advanceTimeBy(OPTIONS.replyTimeout());
        await("the next borrower", insert(unlocked));

        assertThat(bookings()).containsExactly("1");
        assertThat(log.getErrContent()).contains("was not closed");
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("E5: a locked call fails if its write has joined a foreign transaction")
    void failsALockedCallWhoseWriteWasRolledBack(Pair pair) throws SQLException {
        open(pair);
        Mono<Long> firstCount = Flux.usingWhen(
                        fenced,
                        connection -> Flux.from(connection
                                        .createStatement(Bank.insert(1))
                                        .execute())
                                .concatMap(Result::getRowsUpdated),
                        Connection::close)
                .next();

        Mono<Void> withUnusedRollback = Mono.usingWhen(
                fenced,
                connection -> {
                    Mono<Void> rollback = Mono.from(connection.rollbackTransaction());
                    return execute(connection, Bank.insert(1)).onErrorResume(e -> rollback);
                },
                Connection::close);
        Mono<Void> write = leaveATransactionOpen().then(insert(fenced));

        for (Mono<Void> call : List.of(
                locked(write),
                locked(leaveATransactionOpen().then(withUnusedRollback)),
                locked(leaveATransactionOpen().then(firstCount).then()))) {
            assertThat(call.toFuture())
                    .failsWithin(Patience.LIMIT)
                    .withThrowableThat()
                    .havingRootCause()
                    .isInstanceOf(FencingGuardException.class)
                    .withMessageContaining("a write was rolled back");
        }
        assertThat(bookings()).isEmpty();
        assertThat(log.getErrContent()).contains(WARNING);
    }

    @ParameterizedTest
    @MethodSource("drivers")
    @DisplayName("E5: the guard and the SQL stores warn when they roll back a foreign transaction")
    void warnsOfAForeignTransaction(Pair pair) throws SQLException {
        open(pair);
        LockClient inDatabase = LockClient.create(store());
        Mono<Void> read = Mono.usingWhen(
                fenced, connection -> execute(connection, "SELECT n FROM contended FOR UPDATE"), Connection::close);

        for (Mono<?> call : List.of(
                leaveATransactionOpen().then(locked(Mono.empty())),
                locked(leaveATransactionOpen().then(read)),
                leaveATransactionOpen().then(inDatabase.withLock(Bank.ACCOUNT, lease -> Mono.empty())))) {
            log.reset();
            await("the call", call);

            assertThat(log.getErrContent()).containsOnlyOnce(WARNING);
        }
        await("the end of the store", inDatabase.close());
    }

    @Test
    @DisplayName("G7: a transaction that manual-commit mode or a savepoint has begun is rolled back too")
    void rollsBackAnImplicitTransaction() throws SQLException {
        open(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));

        await(
                "manual-commit mode",
                Mono.usingWhen(unlocked, tx -> Mono.from(tx.setAutoCommit(false)), Connection::close)
                        .then(insert(unlocked)));
        assertThat(bookings()).hasSize(1);
        await(
                "a savepoint",
                Mono.usingWhen(unlocked, tx -> Mono.from(tx.createSavepoint("first")), Connection::close)
                        .then(insert(unlocked)));

        assertThat(bookings()).containsExactly("1", "1");
    }

    private Flux<Connection> begunTransaction() {
        return unlocked.flux()
                .hide()
                .flatMap(tx -> Mono.from(tx.beginTransaction()).thenReturn(tx));
    }

    private LockBackend store() {
        if (database.pair().isPostgres()) {
            PostgresLockBackend store = PostgresLockBackend.create(pool).replyTimeout(Patience.LIMIT);
            await("the store's schema", store.createSchema());
            return store;
        }
        MySqlLockBackend store = MySqlLockBackend.create(pool).replyTimeout(Patience.LIMIT);
        await("the store's schema", store.createSchema());
        return store;
    }

    /** Cancels the request, because r2dbc-mysql would roll back at a close. */
    private Mono<Void> leaveATransactionOpen() {
        return pool.create()
                .flatMapMany(connection ->
                        execute(connection, "BEGIN").thenReturn(true).concatWith(Mono.never()))
                .next()
                .then();
    }

    private Mono<Void> locked(Mono<Void> work) {
        return guard.withLock(locks, Bank.ACCOUNT, lease -> work);
    }

    private static Function<Connection, Mono<Void>> transaction(Function<Connection, Mono<Void>> work) {
        return connection -> Mono.from(connection.beginTransaction())
                .then(work.apply(connection))
                .then(Mono.defer(() -> Mono.from(connection.commitTransaction())));
    }

    private static Mono<Void> insert(Mono<Connection> source) {
        return Mono.usingWhen(source, connection -> execute(connection, Bank.insert(1)), Connection::close);
    }

    private List<String> bookings() {
        return database.execute("SELECT transfer FROM booking");
    }

    /** The goodbye of the setup's own connection can arrive during one of the two measurements. */
    private long bytesOfATransaction(Mono<Connection> source) {
        long first = measureATransaction(source);
        return Math.min(first, measureATransaction(source));
    }

    private long measureATransaction(Mono<Connection> source) {
        long before = proxy.requestBytes();
        await("a transaction", Mono.usingWhen(source, transaction(tx -> execute(tx, Bank.UPDATE)), Connection::close));
        return proxy.requestBytes() - before;
    }

    private java.sql.Connection lockTheRow() throws SQLException {
        java.sql.Connection blocker = DriverManager.getConnection(database.jdbcUrl());
        blocker.setAutoCommit(false);
        try (Statement statement = blocker.createStatement()) {
            statement.execute("SELECT n FROM contended FOR UPDATE");
        }
        return blocker;
    }

    /** Cancels a request while it runs the given SQL, and lets the reply timeout pass. */
    private void abandonWhenBlocked(Mono<Void> request, String sql) {
        Disposable client = request.subscribe();
        until("the blocked statement", () -> running(sql) == 1);
        client.dispose();
        time.advanceTimeBy(OPTIONS.replyTimeout());
        until(
                "the release of the connection",
                () -> pool.getMetrics().orElseThrow().acquiredSize() == 0);
    }

    private int running(String sql) {
        String sessions = database.pair().isPostgres()
                ? "SELECT pid FROM pg_stat_activity JOIN pg_locks USING (pid) WHERE relation = 'contended'::regclass"
                        + " AND mode = 'RowExclusiveLock' AND query"
                : "SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND info";
        return database.execute(sessions + " LIKE '%" + sql + "'").size();
    }

    private void until(String what, Callable<Boolean> condition) {
        polling().atMost(Patience.LIMIT).alias(what).until(condition);
    }
}
