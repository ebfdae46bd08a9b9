package io.reactivelock.sql.internal.pools;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Opens connections outside a pool, with that pool's credentials, catalog, schema and init SQL, so that they see the
 * same tables. The JDBC lock backend uses them, because threads that wait for a lock can exhaust the pool.
 * {@link KnownPools#unpooledSource} supplies an instance only for HikariCP; the backend borrows from any other pool.
 * Thread-safe.
 */
public interface UnpooledSource {

    /**
     * Opens a connection in auto-commit mode with the pool's current credentials, which the caller must close. This
     * method blocks, and starts the pool if necessary.
     */
    Connection connect() throws SQLException;

    /** Returns the JDBC URL, if it is known without a connection. */
    Optional<String> url();
}
