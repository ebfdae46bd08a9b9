package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/** The origin of a backend's connections. All methods block. */
interface Source {
    Connection open() throws SQLException;

    /** Returns whether the connections may belong to a pool of the application. */
    boolean mayBePooled();

    /** Keeps a pool from lending a connection again. The caller still closes it. */
    void evict(Connection connection);

    /** Returns the JDBC URL, if it is known without a connection. */
    Optional<String> url();

    /** Returns the application's pool if all its connections are known to see the same tables as these. */
    default Optional<DataSource> poolWithSameTables() {
        return Optional.empty();
    }

    static Source of(DataSource dataSource) throws SQLException {
        return hasHikari() && BesideHikari.supports(dataSource) ? BesideHikari.of(dataSource) : new Plain(dataSource);
    }

    private static boolean hasHikari() {
        try {
            Class.forName("com.zaxxer.hikari.HikariDataSource", false, Source.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException absent) {
            return false;
        }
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

    /** A {@code DataSource} of which nothing is known. */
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
        public void evict(Connection connection) {
            JdbcConnections.evict(dataSource, connection);
        }

        @Override
        public Optional<String> url() {
            return Optional.empty();
        }
    }
}
