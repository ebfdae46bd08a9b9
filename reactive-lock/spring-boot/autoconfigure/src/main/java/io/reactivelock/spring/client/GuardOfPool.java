package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The application's pool with its guard. A database that no guard knows, such as H2 in a test, stays unfenced. */
final class GuardOfPool {
    private static final Logger LOG = Loggers.getLogger(GuardOfPool.class);

    private final DataSource pool;
    private final JdbcFencingGuard guard;
    private volatile @Nullable Product product;

    private record Product(String name, boolean hasGuard) {}

    GuardOfPool(DataSource pool, FencingGuardOptions options) {
        this.pool = pool;
        this.guard = JdbcFencingGuard.create(pool, options);
    }

    /** Returns the guard's own view of the pool, which limits a holder's wait for it, or null if it may not fit. */
    @Nullable
    DataSource fencedPool() {
        Product known = product;
        return known != null && known.hasGuard() ? guard.dataSource() : null;
    }

    Connection fenced(Connection connection) throws SQLException {
        try {
            return product(connection).hasGuard() ? guard.fenced(connection) : connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    private Product product(Connection connection) throws SQLException {
        Product known = product;
        if (known == null) {
            known = new Product(
                    connection.getMetaData().getDatabaseProductName(), JdbcFencingGuard.supports(connection));
            product = known;
            if (!known.hasGuard()) {
                LOG.warn("Writes to {} are not fenced: the guard needs PostgreSQL, MySQL or MariaDB", known.name());
            }
        }
        return known;
    }

    /** Connects unless the database is known. An unreachable database counts as one with a guard. */
    void identify() {
        if (product == null) {
            try (Connection connection = pool.getConnection()) {
                product(connection);
            } catch (SQLException e) {
                LOG.warn("Could not ask the database whether it has a fencing guard: {}", e.getMessage());
            }
        }
    }

    /** Returns null if the database is known to have no guard. */
    @Nullable
    JdbcFencingGuard guard() {
        Product known = product;
        return known == null || known.hasGuard() ? guard : null;
    }

    /**
     * @throws StartupException if the database has no guard
     */
    JdbcFencingGuard requireGuard() {
        Product known = product;
        if (known != null && !known.hasGuard()) {
            throw new StartupException(
                    "The fencing guard requires PostgreSQL, MySQL or MariaDB, but the DataSource is for " + known.name()
                            + ".",
                    "Point spring.datasource.url at one of these databases, or remove fenced = TRUE and"
                            + " reactive-lock.fencing.enforce.");
        }
        return guard;
    }
}
