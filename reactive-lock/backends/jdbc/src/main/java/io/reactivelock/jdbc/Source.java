package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.sql.internal.pools.KnownPools;
import io.reactivelock.sql.internal.pools.UnpooledSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The origin of a backend's connections. All methods block.
 *
 * @param unpooled opens connections outside the pool, because threads that wait for a lock can hold all that are inside
 *     it; null if the backend must borrow them
 */
record Source(DataSource dataSource, @Nullable UnpooledSource unpooled) {
    static Source of(DataSource dataSource) throws SQLException {
        return new Source(dataSource, KnownPools.unpooledSource(dataSource).orElse(null));
    }

    Connection open() throws SQLException {
        return unpooled == null ? dataSource.getConnection() : unpooled.connect();
    }

    /** Returns whether the connections may belong to a pool of the application. */
    boolean mayBePooled() {
        return unpooled == null;
    }

    /** Connects only if the pool's JDBC URL does not name the database. */
    Database database() throws SQLException {
        Optional<String> url = unpooled == null ? KnownPools.url(dataSource) : unpooled.url();
        Optional<Database> known = url.flatMap(Database::ofUrl);
        if (known.isPresent()) {
            return known.get();
        }
        try (Connection connection = open()) {
            return Database.ofProduct(connection.getMetaData().getDatabaseProductName());
        }
    }

    /** Moves a session in auto-commit mode to the schema of the locks, if an earlier borrower has moved it away. */
    void restoreSchema(Connection connection, Database database) throws SQLException {
        if (mayBePooled() && KnownPools.hasSingleAddress(dataSource) && !database.findsLocks(connection)) {
            try (Connection fresh = KnownPools.connectFresh(dataSource).orElse(null)) {
                if (fresh != null) {
                    database.copySchema(fresh, connection);
                }
            }
        }
    }

    /** Keeps a pool from handing out a connection again. The caller still closes it. */
    void evict(Connection connection, Connection ofDriver) {
        if (mayBePooled()) {
            JdbcConnections.evict(dataSource, connection, ofDriver);
        }
    }
}
