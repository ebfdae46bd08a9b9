package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.RoundTrips;
import io.reactivelock.fencing.r2dbc.SpareDatabases;
import io.reactivelock.shared.internal.Shares;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import jakarta.persistence.EntityManagerFactory;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The fenced data source on one database. A successor advances over R2DBC, which shares the fences. */
abstract class DataSourceContract {
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE)
            .idleInTransactionTimeout(PATIENCE);

    final GuardDatabase database;

    private final GuardDatabase shared;
    final String resource = Database.resource();
    final LockRequest request = LockRequest.of(resource).leaseTime(Duration.ofHours(1));
    final InMemoryLockBackend store = InMemoryLockBackend.create();
    final LockClient locks = LockClient.create(store);
    final BlockingLockClient blocking = BlockingLockClient.create(locks);

    private final List<String> endedSessions = new CopyOnWriteArrayList<>();
    private final Driver driver;
    private final List<AutoCloseable> opened = new ArrayList<>();

    HikariDataSource pool;
    JdbcFencingGuard guard;
    DataSource fenced;

    DataSourceContract(GuardDatabase shared, Driver driver) {
        this.shared = shared;
        this.database = SpareDatabases.borrow(shared);
        this.driver = driver;
    }

    /** A kind of thread. */
    enum Threads {
        PLATFORM,
        VIRTUAL;

        <T> Future<T> start(Callable<T> task) {
            ExecutorService thread = this == PLATFORM
                    ? Executors.newSingleThreadExecutor()
                    : Executors.newVirtualThreadPerTaskExecutor();
            Future<T> result = thread.submit(task);
            thread.shutdown();
            return result;
        }
    }

    @BeforeEach
    void open() {
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        use(database.host(), database.port(), 2, true);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
        locks.close().block(PATIENCE);
        assertThat(Thread.interrupted()).isFalse();
        SpareDatabases.giveBack(shared, database);
    }

    void use(String host, int port, int size, boolean autoCommit) {
        pool = Driver.pool(driver.connections(database, host, port, Map.of()), size, autoCommit);
        opened.add(pool);
        guard = JdbcFencingGuard.create(pool, PATIENT);
        fenced = guard.dataSource();
    }

    private TcpProxy useProxy() {
        TcpProxy proxy = TcpProxy.to(database.host(), database.port());
        opened.add(proxy);
        use(proxy.host(), proxy.port(), 1, true);
        return proxy;
    }

    long amount() {
        return database.number("SELECT amount FROM balance WHERE resource = '" + resource + "'");
    }

    /** Advances as a successor would, while the holder still trusts its lease, as after a pause. */
    void overtake(Lease lease) {
        successor()
                .advance(lease.name(), Database.token(lease.token().value() + 1))
                .block(PATIENCE);
    }

    @Test
    void aPermitInsideAnOpenTransactionCommitsWithIt() throws SQLException {
        try (Connection connection = fenced.getConnection()) {
            connection.setAutoCommit(false);
            add(connection);
            blocking.runWithLock(request.permits(1, 2), permit -> {
                PoolOfOne.ask(connection, "SELECT 1");
                add(connection);
            });
            assertThat(amount()).isZero();
            connection.commit();
        }

        assertThat(amount()).isEqualTo(2);
        assertThat(guard.highestToken(resource).block(PATIENCE))
                .as("a permit never advances")
                .isNull();
    }

    @Test
    void rejectsAWriteUnderAReadLockInsideAFencedTransaction() throws SQLException { // W3
        LockRequest inner = request.name(resource + "+");
        try (Connection connection = fenced.getConnection()) {
            connection.setAutoCommit(false);
            blocking.runWithLock(request, outer -> {
                add(connection);
                blocking.runWithLock(inner.name(resource + "-").permits(1, 2), rateLimit -> add(connection));
                blocking.runWithLock(inner.permits(1, Shares.TOTAL), reader -> {
                    PoolOfOne.ask(connection, "SELECT 1");
                    assertThatThrownBy(() -> add(connection)).hasMessageContaining("began before the lock");
                });
                connection.commit();
            });
        }

        assertThat(amount()).isEqualTo(2);
    }

    @Test
    void aTransactionThatWroteUnderAnOvertakenPermitCommitsNothing() {
        assertThatThrownBy(() -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        add(connection);
                        blocking.runWithLock(request.permits(1, 2), permit -> {
                            overtake(permit);
                            add(connection);
                            connection.commit();
                        });
                    }
                })
                .isInstanceOf(StaleTokenException.class);

        assertThat(amount()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO_COMMIT", "TRANSACTION", "PREPARED_BATCH", "JPA"})
    void anOvertakenPermitReadsButCannotWrite(Writer writer) {
        assertThatThrownBy(() -> blocking.runWithLock(request.permits(1, 2), permit -> {
                    writer.add(fenced, resource);
                    overtake(permit);
                    assertThat(new JdbcTemplate(fenced).queryForObject("SELECT count(*) FROM balance", Long.class))
                            .isPositive();
                    writer.add(fenced, resource);
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(amount()).isOne();
    }

    private R2dbcFencingGuard successor() {
        return R2dbcFencingGuard.create(
                database.sessions(database.host(), database.port(), Map.of()),
                PATIENT.observer(new FencingGuardObserver() {
                    @Override
                    public void sessionEnded(String name, long session) {
                        endedSessions.add(name + " " + session);
                    }
                }));
    }

    void read() {
        assertThat(new JdbcTemplate(fenced).queryForObject("SELECT 1", Integer.class))
                .isOne();
    }

    void add(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(Writer.sql(resource));
        }
    }

    private static void lose(Lease lease) {
        lease.holdAtMostFor(Duration.ZERO);
        lease.lost().block(PATIENCE);
    }

    @Test
    void sendsItsOwnStatementsOnTheCallersThread() throws SQLException {
        blocking.runWithLock(
                request, lease -> Writer.TRANSACTION.add(fenced, resource)); // the first use asks other connections
        Set<Thread> senders = ConcurrentHashMap.newKeySet();
        Connection borrowed = pool.getConnection();
        Connection observed = (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                    senders.add(Thread.currentThread());
                    try {
                        return method.invoke(borrowed, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });

        try (Connection connection = guard.fenced(observed)) {
            blocking.runWithLock(request, lease -> {
                connection.setAutoCommit(false);
                add(connection);
                connection.commit();
            });
        }

        assertThat(amount()).isEqualTo(2);
        assertThat(senders).containsExactly(Thread.currentThread());
    }

    @Test
    void aRefusedAdvanceLeavesNoTransaction() throws SQLException { // W3
        try (Connection connection = fenced.getConnection();
                Statement statement = connection.createStatement()) {
            assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                        overtake(lease);
                        statement.execute("SELECT 1");
                    }))
                    .isInstanceOf(StaleTokenException.class);

            statement.executeUpdate(Writer.sql(resource));
        }

        assertThat(amount()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void commitsTheHoldersWriteAndRejectsAStaleOne(Writer writer) throws SQLException { // E1, W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    writer.add(fenced, resource);
                    assertThat(amount()).isOne();
                    overtake(lease);
                    writer.add(fenced, resource);
                }))
                .isInstanceOf(StaleTokenException.class);
        assertThat(amount()).isOne();

        writer.add(fenced, resource);
        assertThat(amount()).describedAs("without a lock").isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void advancesOnAConnectionThatOutlastsTheLock(boolean autoCommit) throws SQLException { // E2, W3
        use(database.host(), database.port(), 1, autoCommit);
        try (Connection only = fenced.getConnection()) {
            for (int i = 0; i < 2; i++) {
                blocking.runWithLock(request, lease -> {
                    only.setAutoCommit(false);
                    only.createStatement().execute("SELECT amount FROM balance");
                    assertThat(database.highest(resource))
                            .isEqualTo(lease.token().value());
                    add(only);
                    only.commit();
                    only.setAutoCommit(autoCommit);
                });
            }
            assertThat(only.getAutoCommit()).isEqualTo(autoCommit);
            add(only); // the pool rolls it back unless auto-commit is on
        }

        assertThat(amount()).isEqualTo(autoCommit ? 3 : 2);
    }

    @Test
    void aReadOnlyTransactionAdvancesAndStaysReadOnly() throws SQLException { // E2, W3
        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setReadOnly(true);
                connection.setAutoCommit(false);
                connection.createStatement().execute("SELECT amount FROM balance");

                assertThat(database.highest(resource)).isEqualTo(lease.token().value());
                assertThat(connection.isReadOnly()).isTrue();
                if (driver != Driver.MARIADB) { // MariaDB's driver does not pass the read-only mode on to the server
                    assertThatThrownBy(() -> add(connection)).isInstanceOf(SQLException.class);
                }
                connection.rollback();
            }
        });
    }

    @Test
    void aRollbackAndACloseUndoTheWrite() throws SQLException {
        use(database.host(), database.port(), 1, true);
        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                add(connection);
                connection.rollback();
                add(connection);
            }
        });
        assertThat(amount()).isZero();

        Writer.AUTO_COMMIT.add(pool, resource);
        assertThat(amount()).isOne();
    }

    @Test
    void refusesATransactionThatBeganBeforeTheLock() throws SQLException { // W3
        try (Connection connection = fenced.getConnection()) {
            connection.setAutoCommit(false);
            connection.createStatement().execute("SELECT amount FROM balance");
            assertThatThrownBy(() -> blocking.runWithLock(request, lease -> add(connection)))
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContaining("began before the lock");
            connection.rollback();

            blocking.runWithLock(request, outer -> {
                add(connection);
                assertThatThrownBy(() -> blocking.runWithLock(request.name(resource + "+"), inner -> add(connection)))
                        .hasMessageContaining("began before the lock");
                connection.commit();
            });
        }
        assertThat(amount()).isOne();
    }

    @Test
    void checksATransactionThatCommitsAfterTheRelease() throws SQLException { // W3
        try (Connection connection = fenced.getConnection()) {
            connection.setAutoCommit(false);
            blocking.runWithLock(request, lease -> add(connection));
            connection.commit();

            overtake(blocking.<Lease, SQLException>withLock(request, lease -> {
                add(connection);
                return lease;
            }));
            assertThatThrownBy(connection::commit).hasCauseInstanceOf(StaleTokenException.class);
        }
        assertThat(amount()).isOne();
    }

    @Test
    void fencesOtherThreadsThatGetTheLeaseOrTheConnection() throws Exception { // W3
        try (HeldLock held = blocking.acquire(request);
                Connection connection = fenced.getConnection()) {
            read();
            overtake(held.lease());

            assertThatThrownBy(() -> CompletableFuture.runAsync(
                                    () -> new JdbcTemplate(fenced).update(Writer.sql(resource)),
                                    HeldLock.propagating(JdbcCalls.EXECUTOR))
                            .get())
                    .hasStackTraceContaining("is stale");
            assertThatThrownBy(() -> Threads.PLATFORM
                            .start(() -> connection.createStatement().execute(Writer.sql(resource)))
                            .get())
                    .hasStackTraceContaining("is stale");
        }
        assertThat(amount()).isZero();
    }

    /** A tenant provider would not close its connection after a failed setting. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStaleHolderChangesSettingsButNoData(boolean hasNoticed) { // G10
        List<String> settings = driver == Driver.POSTGRESQL
                ? List.of("SET app.tenant = 'a'", "SELECT set_config('app.tenant', 'b', false)")
                : List.of("SET @tenant = 'a'");
        List<String> sent = new ArrayList<>();

        assertThatThrownBy(() -> blocking.withoutInterruptOnLoss().runWithLock(request, lease -> {
                    overtake(lease);
                    if (hasNoticed) {
                        lose(lease);
                    }
                    try (Connection connection = fenced.getConnection();
                            Statement statement = connection.createStatement()) {
                        connection.setCatalog(connection.getCatalog());
                        for (String setting : settings) {
                            statement.execute(setting);
                            sent.add(setting);
                        }
                        add(connection);
                    }
                }))
                .isInstanceOfAny(StaleTokenException.class, LeaseLostException.class);

        assertThat(sent).isEqualTo(settings);
        assertThat(amount()).isZero();
    }

    @Test
    void sendsOnlyUnfencedWorkAfterALoss() { // W2
        assertThatThrownBy(() -> blocking.withoutInterruptOnLoss().runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        add(connection);
                        lose(lease);
                        assertThatThrownBy(connection::commit).hasMessageContaining("the lease has ended");
                    }
                    assertThatThrownBy(this::read).hasMessageContaining("the lease has ended");
                    HeldLock.unfenced(() -> new JdbcTemplate(fenced).update(Writer.sql(resource)));
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(amount()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void aLossCancelsTheRunningStatementAndKeepsTheConnection(Threads threads) throws Exception { // W2
        use(database.host(), database.port(), 1, true);
        Long session = new JdbcTemplate(pool).queryForObject(database.sessionId(), Long.class);
        Future<String> result = threads.start(() -> blocking.withLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                add(connection);
                connection.createStatement().execute(database.sleep(600));
                connection.commit();
                return "sold";
            }
        }));
        database.awaitSleeping(1);
        store.endLease(resource);

        assertThatThrownBy(result::get).cause().isInstanceOf(LeaseLostException.class);
        database.awaitSleeping(0);
        assertThat(amount()).isZero();
        assertThat(new JdbcTemplate(pool).queryForObject(database.sessionId(), Long.class))
                .isEqualTo(session);
    }

    /** Starts a holder, and returns when its commit has its effect, but no reply yet. */
    private Future<String> commitWithoutReply(Threads threads, TcpProxy proxy) throws Exception {
        CompletableFuture<Lease> committing = new CompletableFuture<>();
        Future<String> result = threads.start(() -> blocking.withLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                add(connection);
                proxy.holdRequests();
                committing.complete(lease);
                connection.commit();
                return "sold";
            }
        }));
        Lease lease = committing.get();
        do {
            // passes one request, and keeps its reply in the proxy
            long replied = proxy.replyBytes();
            proxy.holdReplies();
            proxy.releaseRequests();
            proxy.whenReplyBytes(replied + 1).block(PATIENCE);
            proxy.holdRequests();
        } while (amount() == 0 && passReply(proxy));
        proxy.releaseRequests();
        lose(lease);
        return result;
    }

    private static boolean passReply(TcpProxy proxy) {
        long requested = proxy.requestBytes();
        proxy.releaseReplies();
        proxy.whenRequestBytes(requested + 1).block(PATIENCE);
        return true;
    }

    @ParameterizedTest
    @EnumSource
    void aLossDuringTheCommitKeepsTheResult(Threads threads) throws Exception { // W2
        TcpProxy proxy = useProxy();
        Future<String> result = commitWithoutReply(threads, proxy);
        proxy.releaseReplies();

        assertThat(result.get()).isEqualTo("sold");
    }

    @Test
    void aLossDoesNotHideAnUnknownOutcome() throws Exception { // E9, W2
        TcpProxy proxy = useProxy();
        Future<String> result = commitWithoutReply(Threads.PLATFORM, proxy);
        proxy.cut(Cut.RESET);
        proxy.heal();

        assertThatThrownBy(result::get)
                .cause()
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.isOutcomeUnknown()).isTrue());
        Writer.AUTO_COMMIT.add(pool, resource);
        assertThat(amount()).describedAs("on a new connection").isEqualTo(2);
    }

    @Test
    void theNextHolderEndsAPausedTransactionAndReportsThat() { // E13
        use(database.host(), database.port(), 1, true);
        Long session = new JdbcTemplate(pool).queryForObject(database.sessionId(), Long.class);

        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        add(connection);
                        overtake(lease);
                        database.execute(Writer.sql(resource)); // would wait for the holder's row lock
                        connection.commit();
                    }
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(amount()).isOne();
        assertThat(endedSessions).containsExactly(resource + " " + session);
    }

    @Test
    void theNextHolderEndsNoSessionWhoseTransactionIsOver() throws SQLException { // E13
        try (Connection connection = fenced.getConnection()) {
            blocking.runWithLock(request, lease -> {
                add(connection);
                connection.setAutoCommit(false);
                add(connection);
                connection.commit();
                add(connection);
                connection.createStatement().execute("ROLLBACK");
                overtake(lease);
            });

            assertThat(connection.createStatement().execute("SELECT 1")).isTrue();
        }
        assertThat(endedSessions).isEmpty();
    }

    @Test
    void theHoldersOwnAdvanceEndsNoSession() throws SQLException { // E13
        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                add(connection);
                successor().advance(resource, lease.token()).block(PATIENCE);
                connection.commit();
            }
        });

        assertThat(amount()).isOne();
        assertThat(endedSessions).isEmpty();
    }

    @Test
    void aRevocationEndsAPausedTransaction() { // E13, O4
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        add(connection);
                        successor().fenceOff(resource, lease.token().value()).block(PATIENCE);
                        connection.commit();
                    }
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(amount()).isZero();
        assertThat(endedSessions).hasSize(1);
    }

    @Test
    void aTransactionCommitsInsideTheHoldersOwnWrite() throws SQLException { // W3
        blocking.runWithLock(
                request,
                lease -> guard.write(resource, lease.token(), outer -> {
                    Writer.TRANSACTION.add(fenced, resource);
                    return true;
                }));

        assertThat(amount()).isOne();
    }

    /** Creates a procedure that adds one, commits, runs a statement, and adds and commits again. */
    String committingProcedure(String between) {
        String name = "p_" + UUID.randomUUID().toString().replace("-", "");
        String body = "BEGIN " + Writer.sql(resource) + "; COMMIT; " + between + "; " + Writer.sql(resource)
                + "; COMMIT; END";
        database.execute("CREATE PROCEDURE " + name + "() "
                + (driver == Driver.POSTGRESQL ? "LANGUAGE plpgsql AS $$" + body + "$$" : body));
        return "CALL " + name + "()";
    }

    String sleepInProcedure(int seconds) {
        return database.sleep(seconds).replace("SELECT", driver == Driver.POSTGRESQL ? "PERFORM" : "DO");
    }

    @Test
    void aProcedureCommitsOnlyUnderAValidLease() { // E23
        String call = committingProcedure(sleepInProcedure(0));

        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    new JdbcTemplate(fenced).execute(call);
                    overtake(lease);
                    new JdbcTemplate(fenced).execute(call);
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(amount()).isEqualTo(2);
        assertThat(endedSessions).isEmpty();
    }

    /** Starts a holder whose procedure sleeps between its commits, and returns its lease after the first commit. */
    Lease sleepingProcedure(CompletableFuture<Throwable> failure) throws Exception {
        String call = committingProcedure(sleepInProcedure(600));
        CompletableFuture<Lease> holder = new CompletableFuture<>();
        var _ = Threads.PLATFORM.start(() ->
                failure.complete(catchThrowable(() -> blocking.runWithLock(request, lease -> {
                    holder.complete(lease);
                    new JdbcTemplate(fenced).execute(call);
                }))));
        database.await("SELECT amount FROM balance WHERE resource = '" + resource + "'", 1);
        return holder.get();
    }

    @Test
    void theNextHolderEndsAProcedureBetweenItsCommits() throws Exception { // E23
        CompletableFuture<Throwable> failure = new CompletableFuture<>();

        overtake(sleepingProcedure(failure));

        assertThat(failure.get())
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.isOutcomeUnknown()).isTrue());
        assertThat(amount()).isOne();
        assertThat(endedSessions).hasSize(1);
    }

    @Test
    void aConnectionInAnotherSchemaStillReachesTheFence() throws SQLException { // W3
        use(database.host(), database.port(), 1, true);
        guard.verifySchema();
        try (Connection stray = pool.getConnection()) {
            stray.createStatement()
                    .execute(driver == Driver.POSTGRESQL ? "SET search_path = pg_catalog" : "USE information_schema");
        }
        FencingToken token = Database.token(7);

        guard.advance(resource, token).block(PATIENCE);

        assertThat(guard.<String>write(resource, token, connection -> "written"))
                .isEqualTo("written");
        assertThat(database.highest(resource)).isEqualTo(7);
    }

    @Test
    void anEnforcedTableAcceptsOnlyTheHolderAndAnInnerTransactionDoesNotWait() throws SQLException { // E17, W3
        String table = "t_" + UUID.randomUUID().toString().replace("-", "");
        database.execute("CREATE TABLE " + table + " (id " + database.textType() + ")");
        JdbcFencingGuard.create(driver.connections(database.owner(), database.host(), database.port(), Map.of()))
                .enforce(table, "id");
        database.execute("CREATE VIEW " + table + "_view AS SELECT * FROM " + table);
        String insert = "INSERT INTO " + table + " VALUES ('" + resource + "')";
        JdbcTemplate jdbc = new JdbcTemplate(fenced);
        assertThatThrownBy(() -> jdbc.update(insert)).isInstanceOf(RuntimeException.class);

        blocking.runWithLock(request, lease -> {
            jdbc.update(insert);
            try (Connection outer = fenced.getConnection()) {
                outer.setAutoCommit(false);
                outer.createStatement().execute(insert);
                Writer.TRANSACTION.add(fenced, resource);
                jdbc.update(insert.replace(table, table + "_view"));
                outer.commit();
            }
            overtake(lease);
            assertThatThrownBy(() -> jdbc.update(insert)).hasStackTraceContaining("is stale");
        });

        assertThat(database.number("SELECT count(*) FROM " + table)).isEqualTo(3);
        assertThat(amount()).isOne();
    }

    @Test
    void ignoresALeaseOfAnotherGuard() throws SQLException { // W3
        JdbcFencingGuard other = JdbcFencingGuard.create(fenced);
        blocking.fencedOnlyBy(other).runWithLock(request, lease -> read());
        assertThat(database.highest(resource)).isZero();

        blocking.fencedOnlyBy(guard).runWithLock(request, lease -> read());
        assertThat(database.highest(resource)).isPositive();
    }

    @Test
    void writesOnceWithATokenOnTheCallersThread() throws SQLException { // E1, E22
        FencingToken token = Database.token(7);
        JdbcFencingGuard.Work<Thread> work = connection -> {
            add(connection);
            return Thread.currentThread();
        };
        guard.createSchema();
        guard.verifySchema();

        assertThat(guard.writeOnce(resource, token, "pay", work)).containsSame(Thread.currentThread());
        assertThat(guard.writeOnce(resource, token, "pay", work)).isEmpty();
        assertThatThrownBy(() -> guard.write(resource, Database.token(6), work))
                .isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(() -> guard.write(resource, token, connection -> {
                    add(connection);
                    return connection.createStatement().execute("SELECT missing FROM balance");
                }))
                .isInstanceOf(SQLException.class);
        Connection kept = guard.write(resource, token, connection -> connection);
        assertThatThrownBy(() -> add(kept)).hasMessageContaining("the work has ended");
        assertThat(amount()).isOne();
    }

    @Test
    void aWriteInAutoCommitReturnsItsRowsDespiteAFetchSize() throws SQLException {
        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection();
                    Statement statement = connection.createStatement()) {
                statement.setFetchSize(1);
                ResultSet rows = statement.executeQuery("SELECT abs(1) UNION ALL SELECT 2 UNION ALL SELECT 3");

                assertThat(List.of(rows.next(), rows.next(), rows.next(), rows.next()))
                        .containsExactly(true, true, true, false);
                assertThat(statement.getFetchSize()).isOne();
            }
        });
    }

    @Test
    void aJpaTransactionCostsOneRoundTripMoreWithItsAdvance() { // W4
        TcpProxy proxy = useProxy();
        try (EntityManagerFactory plain = Writer.entities(pool);
                EntityManagerFactory guarded = Writer.entities(fenced)) {
            int expected = driver == Driver.POSTGRESQL ? 3 : 5;
            int unfenced = roundTrips(proxy, expected, () -> Writer.addWith(plain, resource));
            int withoutLock = roundTrips(proxy, unfenced, () -> Writer.addWith(guarded, resource));
            int underLock = roundTrips(
                    proxy,
                    unfenced + 1,
                    () -> blocking.runWithLock(request, lease -> Writer.addWith(guarded, resource)));

            System.out.println("round trips of a JPA transaction on " + driver + ": " + unfenced + ", " + underLock);
            assertThat(unfenced).isGreaterThanOrEqualTo(expected);
            assertThat(withoutLock).isEqualTo(unfenced);
            assertThat(underLock).isLessThanOrEqualTo(unfenced + 1);
            assertThat(database.highest(resource)).isEqualTo(store.lastToken(resource));
        }
    }

    @Test
    @Tag("nightly")
    void aSlowStatementCostsNoFurtherRoundTrip() { // G13, W4
        TcpProxy proxy = useProxy();
        int quick = roundTrips(proxy, 0, () -> addAndSleep(0));

        assertThat(roundTrips(proxy, quick, () -> addAndSleep(0.7))).isLessThanOrEqualTo(quick);
    }

    private void addAndSleep(double seconds) {
        try (Connection connection = fenced.getConnection();
                Statement statement = connection.createStatement()) {
            blocking.runWithLock(request, lease -> {
                connection.setAutoCommit(false);
                add(connection);
                statement.execute(database.sleep(seconds));
                connection.commit();
            });
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static int roundTrips(TcpProxy proxy, int enough, Runnable call) {
        return new RoundTrips(proxy)
                .fewest(enough, () -> Mono.fromRunnable(call).subscribeOn(Schedulers.boundedElastic()));
    }

    /** The silence limit is longer than the patience of this test, so only the loss can end the wait. */
    @Test
    @Tag("nightly")
    void freesAThreadWhoseLeaseIsLostOnASilentNetwork() { // W2, G13
        TcpProxy proxy = useProxy();

        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        add(connection);
                        proxy.swallowRequests();
                        proxy.whenRequestBytes(proxy.requestBytes() + 1)
                                .subscribe(null, null, () -> lease.holdAtMostFor(Duration.ZERO));
                        add(connection);
                    }
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(amount()).isZero();
    }

    @Test
    @Tag("nightly")
    void letsAParameterArriveSlowly() throws SQLException { // G13
        InputStream slow = new InputStream() {
            private int left = 2;

            @Override
            public int read() {
                Mono.delay(Duration.ofSeconds(left == 1 ? 9 : 0)).block();
                return left-- > 0 ? 'x' : -1;
            }

            @Override
            public int read(byte[] to, int offset, int length) {
                int next = read();
                to[offset] = (byte) next;
                return next < 0 ? -1 : 1;
            }
        };

        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection();
                    PreparedStatement update = connection.prepareStatement(
                            "UPDATE balance SET amount = length(?) WHERE resource = '" + resource + "'")) {
                update.setBinaryStream(1, slow, 2);
                update.executeUpdate();
            }
        });

        assertThat(amount()).isEqualTo(2);
    }
}
