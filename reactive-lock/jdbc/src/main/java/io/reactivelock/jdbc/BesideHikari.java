package io.reactivelock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.sql.internal.pools.HikariPools;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Opens connections as a Hikari pool does, but outside that pool. Threads that wait for a lock can hold all of its
 * connections. Each new connection reads the pool's current credentials.
 */
record BesideHikari(HikariDataSource pool) implements Source {
    static boolean supports(DataSource dataSource) throws SQLException {
        return dataSource.isWrapperFor(HikariDataSource.class);
    }

    static Source of(DataSource dataSource) throws SQLException {
        return new BesideHikari(dataSource.unwrap(HikariDataSource.class));
    }

    @Override
    public Connection open() throws SQLException {
        Connection connection = HikariPools.connect(pool);
        try {
            prepare(connection);
            return connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** Applies the settings that decide which tables a statement finds. */
    private void prepare(Connection connection) throws SQLException {
        connection.setAutoCommit(true);
        if (pool.getCatalog() != null) {
            connection.setCatalog(pool.getCatalog());
        }
        if (pool.getSchema() != null) {
            connection.setSchema(pool.getSchema());
        }
        if (pool.getConnectionInitSql() != null) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(pool.getConnectionInitSql());
            }
        }
    }

    @Override
    public boolean mayBePooled() {
        return false;
    }

    /** No pool knows the connection, so its close suffices. */
    @Override
    public void evict(Connection connection) {}

    /** A subclass or a wrapper can direct each borrower to another schema, such as that of a tenant. */
    @Override
    public Optional<DataSource> poolWithSameTables() {
        return pool.getClass() == HikariDataSource.class ? Optional.of(pool) : Optional.empty();
    }

    @Override
    public Optional<String> url() {
        return Optional.ofNullable(pool.getJdbcUrl());
    }
}
