package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;

/** The drivers, which differ in how they run a series and report a result. R2DBC leaves both open. */
enum Driver {
    /** Sends a bound statement only when its result is read, and the next binding only after the end of that result. */
    POSTGRESQL,

    /** Sends the next part of a series after each reply, even after an error, unless the subscriber has cancelled. */
    MARIADB,

    /** Runs all bindings before any later request, and stops at the first error. */
    MYSQL;

    /** Asks the metadata, because every wrapper passes that on. */
    static Driver of(R2dbcSession session) {
        if (!session.pool().isMySql()) {
            return POSTGRESQL;
        }
        Object metadata = PooledConnections.unwrap(session.connection()).getMetadata();
        return R2dbcDrivers.isMariaDbObject(metadata) ? MARIADB : MYSQL;
    }
}
