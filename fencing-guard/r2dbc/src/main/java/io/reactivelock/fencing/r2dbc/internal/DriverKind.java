package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;

/**
 * The supported R2DBC drivers. The specification leaves open how a driver runs a batch and reports a result, so
 * {@link SplitBatch} and {@link ReplayedResult} imitate the one in use.
 */
enum DriverKind {
    /**
     * r2dbc-postgresql 1.1 sends a parameterized statement only when its result is consumed, and the next binding only
     * after that result has ended.
     */
    POSTGRESQL,

    /**
     * r2dbc-mariadb 1.4 continues a batch after each reply, even after an error, unless the subscriber has cancelled.
     */
    MARIADB,

    /** r2dbc-mysql 1.4 runs all bindings before any later request, and stops at the first error. */
    MYSQL;

    /**
     * Identifies the driver by the connection's metadata object, which pools and proxies pass on unchanged. An unknown
     * driver counts as {@link #MYSQL} if its factory names MySQL or MariaDB, and otherwise as {@link #POSTGRESQL}.
     */
    static DriverKind of(R2dbcSession session) {
        if (!session.pool().isMySql()) {
            return POSTGRESQL;
        }
        Object metadata = PooledConnections.unwrap(session.connection()).getMetadata();
        return R2dbcDrivers.isMariaDbObject(metadata) ? MARIADB : MYSQL;
    }
}
