package io.reactivelock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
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
        Connection connection = connect(driver());
        try {
            prepare(connection);
            return connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** Hikari creates the driver's {@code DataSource} at its first use. */
    private DataSource driver() throws SQLException {
        if (pool.getHikariPoolMXBean() == null) {
            pool.getConnection().close();
        }
        return ((HikariPool) pool.getHikariPoolMXBean()).getUnwrappedDataSource();
    }

    private Connection connect(DataSource driver) throws SQLException {
        if (hasCredentialsProvider()) {
            var credentials = pool.getCredentialsProvider().getCredentials();
            return driver.getConnection(credentials.getUsername(), credentials.getPassword());
        }
        String user = pool.getUsername();
        return user == null ? driver.getConnection() : driver.getConnection(user, pool.getPassword());
    }

    private boolean hasCredentialsProvider() {
        try {
            return pool.getCredentialsProvider() != null;
        } catch (NoSuchMethodError beforeHikari7) {
            return false;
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

    @Override
    public Optional<String> url() {
        return Optional.ofNullable(pool.getJdbcUrl());
    }
}
