package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.sql.internal.pools.KnownPools;
import io.reactivelock.sql.internal.pools.UnpooledSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/** The origin of a backend's connections. All methods block. */
interface Source {
    Connection open() throws SQLException;

    /** Returns whether the connections may belong to a pool of the application. */
    boolean mayBePooled();

    /** Moves a session in auto-commit mode to the schema of the locks, if an earlier borrower has moved it away. */
    void restoreSchema(Connection connection, Database database) throws SQLException;

    /** Keeps a pool from lending a connection again. The caller still closes it. */
    void evict(Connection connection, Connection ofDriver);

    /** Returns the JDBC URL, if it is known without a connection. */
    Optional<String> url();

    static Source of(DataSource dataSource) throws SQLException {
        return KnownPools.unpooledSource(dataSource)
                .<Source>map(BesidePool::new)
                .orElseGet(() -> new Plain(dataSource));
    }

    default Database database() throws SQLException {
        Optional<Database> known = url().flatMap(Database::ofUrl);
        if (known.isPresent()) {
            return known.get();
        }
        try (Connection connection = open()) {
            return Database.ofProduct(connection.getMetaData().getDatabaseProductName());
        }
    }

    /** Opens connections outside a pool, because threads that wait for a lock can hold all that are inside it. */
    record BesidePool(UnpooledSource unpooled) implements Source {
        @Override
        public Connection open() throws SQLException {
            return unpooled.connect();
        }

        @Override
        public boolean mayBePooled() {
            return false;
        }

        /** The connection has had no borrower. */
        @Override
        public void restoreSchema(Connection connection, Database database) {}

        /** No pool knows the connection, so its close suffices. */
        @Override
        public void evict(Connection connection, Connection ofDriver) {}

        @Override
        public Optional<String> url() {
            return unpooled.url();
        }
    }

    /** A {@code DataSource} that lends the backend its connections. */
    record Plain(DataSource dataSource) implements Source {
        @Override
        public Connection open() throws SQLException {
            return dataSource.getConnection();
        }

        @Override
        public boolean mayBePooled() {
            return true;
        }

        @Override
        public void restoreSchema(Connection connection, Database database) throws SQLException {
            if (KnownPools.hasSingleAddress(dataSource) && !database.findsLocks(connection)) {
                try (Connection fresh = KnownPools.connectFresh(dataSource).orElse(null)) {
                    if (fresh != null) {
                        database.copySchema(fresh, connection);
                    }
                }
            }
        }

        @Override
        public void evict(Connection connection, Connection ofDriver) {
            JdbcConnections.evict(dataSource, connection, ofDriver);
        }

        @Override
        public Optional<String> url() {
            return KnownPools.url(dataSource);
        }
    }
}
