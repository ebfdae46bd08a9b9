package io.reactivelock.fencing.jdbc;

import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.fencing.internal.call.SessionState;
import io.reactivelock.fencing.internal.fence.Advances;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * One connection that the application has borrowed, with the helpers that live until it is closed.
 * {@link FencedConnection} creates it, and shares it with the classes that run its statements and transactions.
 *
 * @param delegate the pool's connection, without the guard's proxy
 */
record Checkout(
        Connection delegate,
        LazyDatabase lazyDatabase,
        ConnectionLeases leases,
        SessionState sessionState,
        DriverWait driverWait,
        ReadOnlyMode readOnly) {

    /**
     * Returns the database, and detects it on first use. It throws for an unsupported product or driver setting, so
     * calls that are not fenced must avoid it.
     */
    FencedDatabase database() throws SQLException {
        return lazyDatabase.of(delegate);
    }

    boolean isPostgres() throws SQLException {
        return !database().pool().isMySql();
    }

    /**
     * Returns whether pgjdbc reports an open transaction. It is always false on MySQL, where the advance detects one on
     * the server instead.
     */
    boolean isInPostgresTransaction() throws SQLException {
        return isPostgres() && new PgDriver(delegate).isInTransaction();
    }

    /** Returns whether the driver reports an open transaction, on any database. */
    boolean hasOpenTransaction() throws SQLException {
        return JdbcDrivers.hasOpenTransaction(delegate, JdbcConnections.unwrapPhysical(delegate));
    }

    /**
     * Asks MySQL whether a transaction is open, with a {@code SET TRANSACTION}, which fails inside one. Outside one, a
     * {@code ROLLBACK} follows to undo that setting.
     */
    boolean isInMySqlTransaction() throws SQLException {
        try (Statement probe = delegate.createStatement()) {
            for (String sql : MySqlSessions.REQUIRE_NO_TRANSACTION) {
                probe.execute(sql);
            }
            return false;
        } catch (SQLException e) {
            if (e.getErrorCode() != MySqlSessions.TRANSACTION_IN_PROGRESS) {
                throw e;
            }
            return true;
        }
    }

    /** Rolls back through the driver, or with SQL in auto-commit mode, where JDBC forbids {@code rollback()}. */
    void rollBack() throws SQLException {
        if (!delegate.getAutoCommit()) {
            delegate.rollback();
            return;
        }
        try (Statement rollback = delegate.createStatement()) {
            rollback.execute("ROLLBACK");
        }
    }

    /** Returns the application's read-only mode without a round trip, which Connector/J's own getter would need. */
    boolean isReadOnly() throws SQLException {
        return isPostgres() ? delegate.isReadOnly() : readOnly.isRequested();
    }

    /** Returns the tokens, by lock name, whose fences are not known to have advanced in this connection's database. */
    SortedMap<String, FencingToken> tokensToAdvance(List<BoundLease> held) throws SQLException {
        return advances().pending(location(), FencedDatabase.tokensOf(held));
    }

    /** Records that this connection has shown the tokens of the leases in its fences. */
    void recordFound(List<BoundLease> held) throws SQLException {
        advances().recordFound(location(), FencedDatabase.tokensOf(held));
    }

    private @Nullable String location() throws SQLException {
        return advances().location(database().pool().address(delegate), sessionState.schema());
    }

    private Advances advances() throws SQLException {
        return database().guard().leases().advances();
    }
}
