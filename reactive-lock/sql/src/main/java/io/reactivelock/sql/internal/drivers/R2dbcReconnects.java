package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;

/** The R2DBC drivers that replace the session behind a connection, as r2dbc-mariadb does with several hosts. */
public final class R2dbcReconnects {
    private R2dbcReconnects() {}

    /**
     * Tells whether a connection is known to keep its session. A client that can reconnect has no socket of its own, and
     * the answer is also false for an unknown driver or version.
     */
    public static boolean keepsSession(Connection connection) {
        return DriverMembers.at(PooledConnections.bare(connection), "client.connection")
                .isPresent();
    }
}
