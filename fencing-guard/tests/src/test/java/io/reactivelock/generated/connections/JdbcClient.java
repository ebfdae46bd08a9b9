package io.reactivelock.generated.connections;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.generated.Patience;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.DelegatingConnection;

/** An application with the blocking client, whose guard fences each borrowed connection. */
final class JdbcClient implements Client<JdbcSide> {
    /** This client only binds leases to threads, so its own store stays empty. */
    private static final BlockingLockClient THREADS =
            BlockingLockClient.create(LockClient.create(InMemoryLockBackend.create()));

    private final Tables tables;
    private final Wrapping wrapping;
    private final JdbcDriver driver;
    private final JdbcPool kind;
    private final int fetchSize;
    private final DataSource pool;
    private final JdbcFencingGuard guard;
    private final Set<Connection> opened = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<Connection> used = Collections.newSetFromMap(new IdentityHashMap<>());
    private Settings newSession;
    private String newDriver;
    private int isolation;

    JdbcClient(Tables tables, Wrapping wrapping, JdbcPool kind, String url) {
        this.tables = tables;
        this.wrapping = wrapping;
        this.driver = JdbcDriver.of(tables.pair());
        this.kind = kind;
        this.fetchSize = driver.streaming(url);
        try {
            this.pool = kind.open(url);
            recover(false, true);
        } catch (SQLException e) {
            throw new IllegalStateException("a new pool of " + kind + " has failed", e);
        }
        this.guard = JdbcFencingGuard.create(pool, wrapping.options());
    }

    @Override
    public void advance(Lease lease) {
        Patience.await("an advance", guard.advance(lease.name(), lease.token()));
    }

    @Override
    public void run(Lease lease, Program<JdbcSide> program) throws Exception {
        used.clear();
        program.run(new Lender<>() {
            @Override
            public JdbcSide borrow(int side) throws SQLException {
                Connection pooled = pool.getConnection();
                used.add(pooled.unwrap(driver.type));
                return new JdbcSide(side, lease == null ? pooled : wrap(pooled), pooled, driver, fetchSize);
            }

            @Override
            public void lock(Rest rest) throws Exception {
                if (lease == null) {
                    rest.run();
                    return;
                }
                THREADS.withLease(lease, held -> {
                    rest.run();
                    return true;
                });
            }
        });
    }

    private Connection wrap(Connection pooled) {
        return wrapping.isGuard() ? guard.fenced(pooled) : wrapping.control(Connection.class, pooled, null);
    }

    @Override
    public List<Returned> recover(boolean commits, boolean asksDriver) throws SQLException {
        List<Returned> all = new ArrayList<>();
        recover(commits, asksDriver, all);
        return all;
    }

    /** Keeps each connection while it borrows the next, so that it meets them all. */
    private void recover(boolean commits, boolean asksDriver, List<Returned> all) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            if (opened.add(connection.unwrap(driver.type))) {
                open(connection);
            }
            all.add(recover(connection, commits, asksDriver));
            if (all.size() < CONNECTIONS) {
                recover(commits, asksDriver, all);
            }
        }
    }

    private void open(Connection connection) throws SQLException {
        connection.setAutoCommit(true);
        execute(connection, tables.opening());
        connection.setAutoCommit(kind.isAutoCommit());
        if (newSession == null) {
            isolation = connection.getTransactionIsolation();
            newDriver = ofDriver(connection);
            newSession = ofSession(connection);
        }
    }

    private Returned recover(Connection connection, boolean commits, boolean asksDriver) throws SQLException {
        boolean isAutoCommit = connection.getAutoCommit();
        boolean hasTransaction = driver.hasTransaction(connection);
        if (hasTransaction) {
            execute(connection, List.of(commits ? "COMMIT" : "ROLLBACK"));
        }
        clearCache(connection);
        boolean isUsed = used.contains(connection.unwrap(driver.type));
        String ofDriver = isUsed && asksDriver ? ofDriver(connection) : newDriver;
        Settings session = isUsed ? ofSession(connection) : newSession;
        if (!ofDriver.equals(newDriver) || !session.equals(newSession) || isAutoCommit != kind.isAutoCommit()) {
            restore(connection);
        }
        connection.clearWarnings();
        clearCache(connection);
        return new Returned(
                kind.isAutoCommit() && !(isAutoCommit && session.isAutoCommit()),
                hasTransaction,
                (ofDriver.equals(newDriver) ? "" : ofDriver + " ") + session.othersUnless(newSession));
    }

    /** DBCP2 would report the settings that it has seen last, even those of an earlier program. */
    private static void clearCache(Connection connection) {
        if (connection instanceof DelegatingConnection<?> ofDbcp) {
            ofDbcp.clearCachedState();
        }
    }

    private void restore(Connection connection) throws SQLException {
        connection.setAutoCommit(true);
        connection.setReadOnly(false);
        connection.setTransactionIsolation(isolation);
        if (!tables.pair().isPostgres()) {
            connection.setCatalog(tables.named("{home}"));
        }
        execute(connection, tables.restoring());
        connection.setAutoCommit(kind.isAutoCommit());
        String left = ofDriver(connection) + ofSession(connection);
        if (!left.equals(newDriver + newSession)) {
            throw new SQLException("the connection keeps " + left + " in place of " + newDriver + newSession);
        }
    }

    private static String ofDriver(Connection connection) throws SQLException {
        return "read-only " + connection.isReadOnly() + ", isolation " + connection.getTransactionIsolation()
                + ", catalog " + connection.getCatalog() + ", timeout " + connection.getNetworkTimeout();
    }

    private Settings ofSession(Connection connection) throws SQLException {
        String settings;
        try (PreparedStatement query = connection.prepareStatement(tables.settings());
                ResultSet rows = query.executeQuery()) {
            rows.next();
            settings = rows.getString(1);
        }
        if (driver.hasTransaction(connection)) {
            execute(connection, List.of("ROLLBACK"));
        }
        return Settings.parse(settings);
    }

    private static void execute(Connection connection, List<String> statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /** Aborts first, because a connection may be stuck in a call. */
    @Override
    public void close() {
        try {
            for (Connection connection : opened) {
                if (!connection.isClosed()) {
                    connection.abort(Runnable::run);
                }
            }
            kind.close(pool);
        } catch (SQLException e) {
            throw new IllegalStateException("a pool of " + kind + " has not closed", e);
        }
    }
}
