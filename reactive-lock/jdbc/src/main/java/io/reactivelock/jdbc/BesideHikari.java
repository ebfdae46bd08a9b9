package io.reactivelock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections as a Hikari pool does, but outside that pool. Threads that wait for a lock can hold all of its
 * connections. Each new connection reads the pool's current credentials.
 */
record BesideHikari(HikariDataSource pool) implements Source {
    /** With this system property, Hikari calls {@code getPassword()} in place of {@code getCredentials()}. */
    private static final String ASKS_FOR_PASSWORD = "com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride";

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

    /** Asks for the login in Hikari's own order. */
    private Connection connect(DataSource driver) throws SQLException {
        if (hasCredentialsProvider()) {
            var provided = pool.getCredentialsProvider().getCredentials();
            return connect(driver, provided.getUsername(), provided.getPassword());
        }
        if (!Boolean.getBoolean(ASKS_FOR_PASSWORD)) {
            try {
                var own = pool.getCredentials();
                return connect(driver, own.getUsername(), own.getPassword());
            } catch (NoSuchMethodError beforeHikari6) {
                return connect(driver, pool.getUsername(), pool.getPassword());
            }
        }
        return connect(driver, pool.getUsername(), pool.getPassword());
    }

    private static Connection connect(DataSource driver, @Nullable String user, @Nullable String password)
            throws SQLException {
        return user == null ? driver.getConnection() : driver.getConnection(user, password);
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

    /** No pool knows the connection, so its close suffices. */
    @Override
    public void evict(Connection connection) {}

    @Override
    public Optional<String> url() {
        return Optional.ofNullable(pool.getJdbcUrl());
    }
}
