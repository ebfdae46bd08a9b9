package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.polling;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.InitializingFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * The MySQL or MariaDB database that all tests of the tools share.
 *
 * @param user an ordinary user with all rights on the database
 * @param root the user that sees the transactions of other sessions
 * @param driver chooses the URL of a driver
 */
record MySqlToolDatabase(MySqlDatabase user, MySqlDatabase root, Function<MySqlDatabase, String> driver)
        implements ToolDatabase {
    /** InnoDB refreshes its list of transactions only if the list was not read for 100 ms. */
    private static final Duration REFRESH = Duration.ofMillis(110);

    private static final Map<MySqlServer, MySqlDatabase> SHARED = new HashMap<>();

    static synchronized MySqlToolDatabase on(MySqlServer server, Function<MySqlDatabase, String> driver) {
        MySqlDatabase user = SHARED.computeIfAbsent(server, key -> prepared(server.newDatabase(), driver));
        return new MySqlToolDatabase(user, server.root(), driver);
    }

    static MySqlDatabase prepared(MySqlDatabase user, Function<MySqlDatabase, String> driver) {
        ConnectionFactory factory = ConnectionFactories.get(driver.apply(user));
        R2dbcFencingGuard.create(factory).createSchema().block(PATIENCE);
        TransactionLock.create(factory).createSchema().block(PATIENCE);
        user.execute(
                "CREATE TABLE account (id VARCHAR(100) PRIMARY KEY, version BIGINT NOT NULL, amount BIGINT NOT NULL)");
        return user;
    }

    @Override
    public String host() {
        return user.host();
    }

    @Override
    public int port() {
        return user.port();
    }

    @Override
    public ConnectionFactory factory(String host, int port) {
        return ConnectionFactories.get(driver.apply(user.at(host, port)));
    }

    @Override
    public ConnectionFactory serializable() {
        return starting("SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE");
    }

    /** Tells whether MariaDB has rejected a row that changed after the transaction's snapshot. */
    static boolean isSnapshotConflict(Throwable error) {
        return (error instanceof FencingGuardException ? error.getCause() : error) instanceof R2dbcException answer
                && answer.getErrorCode() == 1020;
    }

    /** Returns a wrapper that runs a statement on each new connection. */
    ConnectionFactory starting(String sql) {
        return new InitializingFactory(factory(), sql);
    }

    @Override
    public void execute(String sql) {
        user.execute(sql);
    }

    @Override
    public long number(String sql) {
        return Long.parseLong(user.execute(sql).get(0));
    }

    /** Sets the level for one transaction, as Spring does. No variable of the session shows that level. */
    @Override
    public Connection begin(String isolation) {
        Connection connection = connect();
        Database.run(connection, "SET TRANSACTION ISOLATION LEVEL " + isolation)
                .then(Mono.defer(() -> Database.run(connection, "START TRANSACTION")))
                .block(PATIENCE);
        return connection;
    }

    @Override
    public String sql(String text) {
        return text;
    }

    @Override
    public String sleep(double seconds) {
        // an interrupted SLEEP reports no error unless it is part of a larger statement
        return "SELECT slot FROM fencing_guard_slot WHERE slot < 1 AND SLEEP(" + seconds + ") = 0";
    }

    @Override
    public void setLockTimeout(Connection connection, int seconds) {
        Database.run(connection, "SET innodb_lock_wait_timeout = " + seconds).block(PATIENCE);
    }

    @Override
    public long lockTimeoutMillis(Connection connection) {
        return Objects.requireNonNull(
                Database.query(connection, "SELECT CAST(@@innodb_lock_wait_timeout * 1000 AS SIGNED)")
                        .blockLast(PATIENCE));
    }

    @Override
    public void awaitWaiting(long sessions) {
        awaitTransactions("trx_state = 'LOCK WAIT'", sessions);
    }

    @Override
    public void awaitIdle() {
        awaitTransactions("TRUE", 0);
    }

    /** Pauses before each query, so that no query returns the cached list of an earlier query. */
    private void awaitTransactions(String condition, long expected) {
        String sql = "SELECT COUNT(*) FROM information_schema.INNODB_TRX JOIN information_schema.PROCESSLIST"
                + " ON ID = trx_mysql_thread_id WHERE DB = '" + user.name() + "' AND " + condition;
        polling()
                .pollDelay(REFRESH)
                .pollInterval(REFRESH)
                .until(() -> Long.parseLong(root.execute(sql).get(0)) == expected);
    }
}
