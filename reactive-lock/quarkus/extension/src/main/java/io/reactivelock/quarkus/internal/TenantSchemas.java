package io.reactivelock.quarkus.internal;

import io.agroal.api.AgroalPoolInterceptor;
import io.quarkus.hibernate.orm.runtime.tenant.TenantResolver;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.sql.internal.pools.AgroalConnections;
import jakarta.enterprise.context.control.ActivateRequestContext;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Keeps the guard and the locks in one schema if each tenant has its own. Hibernate returns a connection to the pool
 * with a tenant's schema, and Agroal does not reset it. The library borrows on its own threads, so each checkout there
 * returns to the <em>home</em>: the schema in which the pool's first connection starts. The application's checkouts
 * keep their schema, which its own interceptor may have just selected.
 */
@Singleton
class TenantSchemas implements AgroalPoolInterceptor, AgroalConnections.HomeSelector, LibrarySchema {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private final Instance<TenantResolver> resolvers;
    private volatile @Nullable List<String> defaultTenants;

    /** A search path on PostgreSQL, and a database on MySQL. It is empty if there is none. */
    private volatile @Nullable String home;

    private volatile boolean isSettled;

    TenantSchemas(@Any Instance<TenantResolver> resolvers) {
        this.resolvers = resolvers;
    }

    @Override
    @ActivateRequestContext
    public void activate() {
        defaultTenants =
                resolvers.stream().map(TenantResolver::getDefaultTenantId).toList();
    }

    /** Follows the application's interceptors, so that none of them moves a connection of the library again. */
    @Override
    public int getPriority() {
        return Integer.MAX_VALUE - 1; // AgroalFence is last
    }

    /** Does not throw, because Agroal would then lose a place in the pool. The borrower finds the connection closed. */
    @Override
    public void onConnectionAcquire(Connection connection) {
        try {
            if (home == null) {
                recordHome(connection);
            }
            List<String> tenants = defaultTenants;
            if (tenants != null && isLibraryThread()) {
                if (!isSettled) {
                    settle(connection, tenants);
                }
                select(connection, home);
            }
        } catch (SQLException e) {
            LOG.warn("Closing a connection whose schema could not be reset: {}", e.toString());
            close(connection);
        }
    }

    private static boolean isLibraryThread() {
        String name = Thread.currentThread().getName();
        return name.startsWith("fencing-guard-jdbc") || name.startsWith("reactive-lock-jdbc");
    }

    /** Runs before the first checkout ends, so no borrower has changed this connection. */
    private synchronized void recordHome(Connection connection) throws SQLException {
        if (home == null) {
            home = current(connection);
        }
    }

    /**
     * Looks for tables in the schema of a default tenant, where earlier releases could create them. If the home has
     * none, that schema becomes the home, so that old and new instances use the same fences.
     */
    private synchronized void settle(Connection connection, List<String> tenants) throws SQLException {
        if (isSettled) {
            return;
        }
        select(connection, home);
        List<String> others = query(
                connection,
                "SELECT DISTINCT table_schema FROM information_schema.tables"
                        + " WHERE table_name IN ('fencing_guard', 'reactive_lock')");
        boolean isAtHome = others.removeAll(
                isPostgres(connection)
                        ? query(connection, "SELECT unnest(current_schemas(false))")
                        : List.of(String.valueOf(home)));
        others.retainAll(tenants);
        if (!isAtHome && others.size() == 1) {
            setSchema(connection, others.get(0));
            home = current(connection);
            LOG.warn(
                    "The tables of the guard or the locks are in the tenant schema {}, so all tenants use them there."
                            + " Keep that schema, and do not create a second set of tables",
                    others.get(0));
        } else if (!others.isEmpty()) {
            LOG.warn(
                    "The tenant schema {} has a second set of tables for the guard or the locks, which this instance"
                            + " ignores. Holders exclude each other only through the same set. Stop all instances of"
                            + " earlier releases, and then remove that set, as docs/upgrading.md describes",
                    String.join(", ", others));
        }
        isSettled = true;
    }

    private static String current(Connection connection) throws SQLException {
        String sql = isPostgres(connection) ? "SHOW search_path" : "SELECT COALESCE(DATABASE(), '')";
        return JdbcFencingGuard.supports(connection) ? query(connection, sql).get(0) : "";
    }

    private static void select(Connection connection, @Nullable String schema) throws SQLException {
        if (schema == null || schema.isEmpty()) {
            return;
        }
        if (isPostgres(connection)) {
            query(connection, "SELECT pg_catalog.set_config('search_path', ?, false)", schema);
        } else {
            setSchema(connection, schema);
        }
    }

    /** A driver ignores one of these calls. MySQL's drivers treat a database as a catalog by default. */
    private static void setSchema(Connection connection, String schema) throws SQLException {
        connection.setSchema(schema);
        connection.setCatalog(schema);
    }

    private static boolean isPostgres(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().contains("PostgreSQL");
    }

    private static List<String> query(Connection connection, String sql, String... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setString(i + 1, values[i]);
            }
            List<String> column = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    column.add(rows.getString(1));
                }
            }
            return column;
        }
    }

    /** Agroal's own {@code abort} does not reach the driver's connection. */
    private static void close(Connection connection) {
        try {
            connection.unwrap(Connection.class).close();
        } catch (SQLException e) {
            LOG.warn("Could not close a connection", e);
        }
    }
}
