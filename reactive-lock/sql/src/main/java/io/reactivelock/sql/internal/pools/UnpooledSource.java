package io.reactivelock.sql.internal.pools;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.sql.internal.pools.HikariKind.PoolAccess;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Opens connections outside a pool, with that pool's credentials, catalog, schema and init SQL, so that they see the
 * same tables. The JDBC lock backend uses them, because threads that wait for a lock can exhaust the pool.
 * {@link KnownPools#unpooledSource} supplies an instance only for HikariCP; the backend borrows from any other pool.
 * Thread-safe.
 *
 * <p>It follows a data source that replaces its pool to change credentials, as Spring Cloud's refresh scope does. It
 * switches only if connecting fails and the old pool is closed, because a router's other pool may lead to another
 * database.
 */
public final class UnpooledSource {
    private final DataSource source;
    private volatile PoolAccess access;

    UnpooledSource(DataSource source) throws SQLException {
        this.source = source;
        this.access = PoolAccess.of(source.unwrap(HikariDataSource.class));
    }

    /**
     * Opens a connection in auto-commit mode with the pool's current credentials, which the caller must close. This
     * method blocks, and starts the pool if necessary.
     */
    public Connection connect() throws SQLException {
        PoolAccess known = access;
        try {
            return known.connect();
        } catch (SQLException failure) {
            PoolAccess latest = known.pool().isClosed() ? PoolAccess.of(source.unwrap(HikariDataSource.class)) : known;
            if (latest.equals(known)) {
                throw failure;
            }
            access = latest;
            return latest.connect();
        }
    }

    /** Returns the JDBC URL, if it is known without a connection. */
    public Optional<String> url() {
        return Optional.ofNullable(access.pool().getJdbcUrl());
    }
}
