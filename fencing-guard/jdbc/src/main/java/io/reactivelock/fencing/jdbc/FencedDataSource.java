package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.List;
import java.util.logging.Logger;
import javax.sql.DataSource;

/** A pool whose connections are fenced. */
record FencedDataSource(DataSource pool, JdbcFencingGuard guard) implements DataSource {
    @Override
    public Connection getConnection() throws SQLException {
        Database database = guard.lazyDatabase().known();
        List<BoundLease> leases = ThreadLeases.fencedBy(pool);
        return guard.fenced(database == null || leases.isEmpty() ? pool.getConnection() : PoolWait.borrow(database));
    }

    @Override
    public Connection getConnection(String username, String password) throws SQLException {
        return guard.fenced(pool.getConnection(username, password));
    }

    @Override
    public PrintWriter getLogWriter() throws SQLException {
        return pool.getLogWriter();
    }

    @Override
    public void setLogWriter(PrintWriter out) throws SQLException {
        pool.setLogWriter(out);
    }

    @Override
    public void setLoginTimeout(int seconds) throws SQLException {
        pool.setLoginTimeout(seconds);
    }

    @Override
    public int getLoginTimeout() throws SQLException {
        return pool.getLoginTimeout();
    }

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        return pool.getParentLogger();
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        return type.isInstance(this) ? type.cast(this) : pool.unwrap(type);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
        return type.isInstance(this) || pool.isWrapperFor(type);
    }
}
