package io.reactivelock.sql.internal.pools;

import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import io.reactivelock.shared.internal.ForeignType;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * HikariCP drops a connection on which a statement fails with the SQLSTATE of a closed connection. Unlike
 * {@code evictConnection}, this also works behind a wrapper or a router.
 */
final class HikariKind implements PoolKind {
    private static final String PACKAGE = "com.zaxxer.hikari.";
    private static final ForeignType POOLS = named("com.zaxxer.hikari.HikariDataSource");
    private static final List<Class<?>> VISIBLE = POOLS.visibleFrom(HikariKind.class);

    @Override
    public List<String> packages() {
        return List.of(PACKAGE);
    }

    @Override
    public ForeignType pools() {
        return POOLS;
    }

    @Override
    public Optional<Connection> connect(Object pool) throws SQLException {
        return Optional.of(Twin.of(pool).logIn());
    }

    @Override
    public Optional<Eviction> evict(@Nullable Object pool, Connection handle, Connection own) {
        boolean isWrapped = !handle.getClass().getName().startsWith(PACKAGE);
        if (isWrapped && pool == null) {
            return Optional.empty();
        }
        // Hikari closes its handle when it drops the connection, but a wrapper need not pass that on.
        return Optional.of(() -> Handles.failStatement(handle) && (isWrapped || handle.isClosed()));
    }

    @Override
    public Optional<PoolTwin> twin(DataSource source) throws SQLException {
        for (Class<?> type : VISIBLE) {
            if (source.isWrapperFor(type)) {
                return Optional.of(new RenewedTwin(source));
            }
        }
        return Optional.empty();
    }

    /** A subclass may begin a transaction on purpose, as for the {@code SET LOCAL} of a tenant. */
    @Override
    public boolean leavesSetUpOpen(DataSource source) {
        return VISIBLE.contains(source.getClass()) && Twin.of(source).sendsWithoutAutoCommit();
    }

    @Override
    public boolean hasUncommittedSetUp(Object pool) {
        return VISIBLE.stream().anyMatch(type -> type.isInstance(pool))
                && Twin.of(pool).sendsWithoutCommit();
    }

    /**
     * Follows a source that replaces its pool to change the login, as Spring Cloud's refresh scope does. It stays with a
     * pool while that is open or its login works, because another pool of a router could lead to other locks.
     */
    private static final class RenewedTwin implements PoolTwin {
        private final DataSource source;
        private volatile Twin twin;

        RenewedTwin(DataSource source) throws SQLException {
            this.source = source;
            this.twin = Twin.of(source.unwrap(HikariDataSource.class));
        }

        @Override
        public Connection connect() throws SQLException {
            Twin known = twin;
            try {
                return known.connect();
            } catch (SQLException refused) {
                Twin present = known.pool().isClosed() ? Twin.of(source.unwrap(HikariDataSource.class)) : known;
                if (present.equals(known)) {
                    throw refused;
                }
                twin = present;
                return present.connect();
            }
        }

        @Override
        public Optional<String> url() {
            return twin.url();
        }

        @Override
        public Optional<DataSource> poolWithSameTables() {
            return twin.poolWithSameTables();
        }
    }

    /** A class of its own, so that the JVM loads it only with HikariCP. */
    private record Twin(HikariDataSource pool) implements PoolTwin {

        /** With this system property, Hikari calls {@code getPassword()} in place of {@code getCredentials()}. */
        private static final String ASKS_FOR_PASSWORD = PACKAGE + "legacy.supportUserPassDataSourceOverride";

        static Twin of(Object pool) {
            return new Twin((HikariDataSource) pool);
        }

        @Override
        public Connection connect() throws SQLException {
            Connection connection = logIn();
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
        public Optional<String> url() {
            return Optional.ofNullable(pool.getJdbcUrl());
        }

        /** A subclass or a wrapper can direct each borrower to another schema, such as that of a tenant. */
        @Override
        public Optional<DataSource> poolWithSameTables() {
            return pool.getClass() == HikariDataSource.class ? Optional.of(pool) : Optional.empty();
        }

        boolean sendsWithoutAutoCommit() {
            return !pool.isAutoCommit()
                    && (pool.getSchema() != null
                            || pool.getConnectionInitSql() != null
                            || pool.getConnectionTestQuery() != null);
        }

        /** HikariCP's option for isolation covers its init SQL and its test query, but not its schema. */
        boolean sendsWithoutCommit() {
            return sendsWithoutAutoCommit() && (pool.getSchema() != null || !pool.isIsolateInternalQueries());
        }

        Connection logIn() throws SQLException {
            DataSource driver = driver();
            if (hasCredentialsProvider()) {
                var provided = pool.getCredentialsProvider().getCredentials();
                return logIn(driver, provided.getUsername(), provided.getPassword());
            }
            if (!Boolean.getBoolean(ASKS_FOR_PASSWORD)) {
                try {
                    var own = pool.getCredentials();
                    return logIn(driver, own.getUsername(), own.getPassword());
                } catch (NoSuchMethodError beforeHikari6) {
                    return logIn(driver, pool.getUsername(), pool.getPassword());
                }
            }
            return logIn(driver, pool.getUsername(), pool.getPassword());
        }

        private static Connection logIn(DataSource driver, @Nullable String user, @Nullable String password)
                throws SQLException {
            return user == null ? driver.getConnection() : driver.getConnection(user, password);
        }

        /** Hikari creates the driver's {@code DataSource} at its first use. */
        private DataSource driver() throws SQLException {
            if (pool.getHikariPoolMXBean() == null) {
                pool.getConnection().close();
            }
            return ((HikariPool) pool.getHikariPoolMXBean()).getUnwrappedDataSource();
        }

        private boolean hasCredentialsProvider() {
            try {
                return pool.getCredentialsProvider() != null;
            } catch (NoSuchMethodError beforeHikari7) {
                return false;
            }
        }
    }
}
