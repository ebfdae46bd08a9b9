package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** A pool with one connection, which it does not validate. So a dead connection reaches the next borrower. */
record PoolOfOne(DataSource source, AutoCloseable owner) implements AutoCloseable {
    static PoolOfOne hikari(DataSource connections) {
        HikariDataSource pool = Driver.pool(connections, 1, true);
        return new PoolOfOne(pool, pool);
    }

    static PoolOfOne druid(DriverManagerDataSource connections) {
        DruidDataSource pool = new DruidDataSource();
        pool.setUrl(connections.getUrl());
        pool.setUsername(connections.getUsername());
        pool.setPassword(connections.getPassword());
        pool.setMaxActive(1);
        pool.setMaxWait(PATIENCE.toMillis());
        pool.setTestWhileIdle(false);
        return new PoolOfOne(pool, pool);
    }

    /** Returns a pool that lends the same connection for ever, and cannot evict it. */
    static PoolOfOne unknown(DataSource connections) throws SQLException {
        var pool = new SingleConnectionDataSource(connections.getConnection(), true);
        return new PoolOfOne(pool, pool);
    }

    /** Returns this pool behind a wrapper, which also wraps each connection. */
    PoolOfOne wrapped() {
        return new PoolOfOne(new TransactionAwareDataSourceProxy(source), owner);
    }

    /** Borrows the connection as the application does, and returns the first value of a query. */
    String ask(String query) throws SQLException {
        try (Connection connection = source.getConnection()) {
            return ask(connection, query);
        }
    }

    static String ask(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                var rows = statement.executeQuery(query)) {
            rows.next();
            return rows.getString(1);
        }
    }

    @Override
    public void close() {
        try {
            owner.close();
        } catch (Exception e) {
            throw new IllegalStateException("the pool did not close", e);
        }
    }
}
