package io.reactivelock.fencing.jdbc;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.DataSourceConnectionFactory;
import org.apache.commons.dbcp2.PoolableConnection;
import org.apache.commons.dbcp2.PoolableConnectionFactory;
import org.apache.commons.dbcp2.PoolingDataSource;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** A pool with one connection, which it does not validate. So a dead connection reaches the next borrower. */
record PoolOfOne(DataSource source, AutoCloseable owner) implements AutoCloseable {
    enum Kind {
        HIKARI,
        WRAPPED_HIKARI,
        TOMCAT,
        DBCP,
        /** Lends the same connection for ever, and cannot evict it. */
        UNKNOWN
    }

    static PoolOfOne of(Kind kind, DataSource connections) throws SQLException {
        return switch (kind) {
            case HIKARI, WRAPPED_HIKARI -> {
                HikariDataSource pool = Driver.pool(connections, 1, true);
                yield new PoolOfOne(kind == Kind.HIKARI ? pool : new TransactionAwareDataSourceProxy(pool), pool);
            }
            case TOMCAT -> {
                var pool = new org.apache.tomcat.jdbc.pool.DataSource();
                pool.setDataSource(connections);
                pool.setInitialSize(0);
                pool.setMinIdle(0);
                pool.setMaxIdle(1);
                pool.setMaxActive(1);
                pool.setMaxWait((int) PATIENCE.toMillis());
                yield new PoolOfOne(pool, pool::close);
            }
            case DBCP -> {
                var factory = new PoolableConnectionFactory(new DataSourceConnectionFactory(connections), null);
                GenericObjectPool<PoolableConnection> entries = new GenericObjectPool<>(factory);
                entries.setMaxTotal(1);
                entries.setMaxWait(PATIENCE);
                factory.setPool(entries);
                yield new PoolOfOne(new PoolingDataSource<>(entries), entries);
            }
            case UNKNOWN -> {
                var pool = new SingleConnectionDataSource(connections.getConnection(), true);
                yield new PoolOfOne(pool, pool);
            }
        };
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
