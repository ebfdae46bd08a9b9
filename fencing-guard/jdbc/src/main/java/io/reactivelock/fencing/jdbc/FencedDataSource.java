package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BorrowLimit;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.logging.Logger;
import javax.sql.DataSource;

/** A pool whose connections are fenced. */
record FencedDataSource(DataSource pool, JdbcFencingGuard guard) implements DataSource, BorrowLimit {
    @Override
    public Connection getConnection() throws SQLException {
        return lend(pool::getConnection);
    }

    @Override
    public Connection getConnection(String username, String password) throws SQLException {
        return lend(() -> pool.getConnection(username, password));
    }

    private Connection lend(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
        return guard.fenced(ThreadLeases.fencedBy(pool).isEmpty() ? borrow.run() : limit(borrow));
    }

    @Override
    public Connection limit(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException {
        return PoolWait.borrow(guard.lazyDatabase().knownOrAssumed(), borrow);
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
