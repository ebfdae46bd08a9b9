package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionMetadata;
import java.io.IOException;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * The parts of r2dbc-mysql and r2dbc-mariadb that R2DBC has no method for. A wrapper or a version that hides a part
 * causes a warning.
 */
public final class MySqlDrivers {

    /** The time for an orderly close, which spares the server's log a warning. */
    private static final Duration ORDERLY = Duration.ofMillis(250);

    private MySqlDrivers() {}

    /**
     * Makes a connection of r2dbc-mysql safe for requests from several threads, and leaves any other as it is. The queue
     * of that driver allows one producer, so it can lose one of two requests, which then never ends. A cancel, a timeout
     * or a keep-alive sends from another thread than the work.
     */
    public static void repairQueue(Connection connection) {
        Connection bare = PooledConnections.unwrap(connection);
        if (isOfR2dbcMySql(bare) || wrapsR2dbcMySql(bare)) {
            DriverParts.REQUEST_QUEUE.reach(bare, () -> R2dbcMySqlInternals.synchronizeQueue(bare));
        }
    }

    /**
     * Returns the name of the database behind a connection of any driver. r2dbc-mysql reports the comment of the
     * server's build instead, such as "Debian 12" or "Source distribution", but it talks only to MySQL and MariaDB.
     */
    public static String productOf(Connection connection) {
        ConnectionMetadata about = connection.getMetadata();
        return isOfR2dbcMySql(about) ? "MySQL" : about.getDatabaseProductName();
    }

    private static boolean isOfR2dbcMySql(Object part) {
        return R2dbcMySqlInternals.DRIVER.owns(part);
    }

    /** A wrapper that does not implement {@code Wrapped} still passes on the driver's metadata. */
    private static boolean wrapsR2dbcMySql(Connection bare) {
        try {
            return !(bare instanceof BridgedConnection) && isOfR2dbcMySql(bare.getMetadata());
        } catch (RuntimeException noMetadata) {
            return false;
        }
    }

    /**
     * Closes any connection. r2dbc-mysql queues {@code close()} behind a running statement, so each connection to a
     * silent server would keep its place in the pool until TCP gives up. Its socket is therefore cut. (G10)
     */
    static Mono<Void> close(Connection connection) {
        Mono<Void> close = Mono.defer(() -> Mono.from(connection.close()));
        if (!isOfR2dbcMySql(connection)) {
            return close;
        }
        Mono<Void> cut = Mono.defer(() -> DriverParts.FORCED_CLOSE
                .<Mono<?>>reach(connection, () -> R2dbcMySqlInternals.forcedClose(connection))
                .map(Mono::then)
                .orElse(close));
        return close.timeout(ORDERLY, cut);
    }

    /** Tells whether an error without a number reports a broken connection. */
    public static boolean isClosed(Throwable error) {
        return error instanceof IOException || R2dbcMySqlInternals.isClosed(error);
    }

    /** Returns the session id in the server's greeting, or -1. A proxy that understands SQL sends an id of its own. */
    public static long handshakeSessionId(Connection connection) {
        Connection bare = PooledConnections.unwrap(connection);
        if (bare instanceof BridgedConnection bridged) {
            return bridged.handshakeSessionId();
        }
        return DriverParts.SESSION_ID
                .reach(
                        bare,
                        () -> isOfR2dbcMySql(bare)
                                ? R2dbcMySqlInternals.handshakeSessionId(bare)
                                : R2dbcMariaDbInternals.handshakeSessionId(bare))
                .map(id -> Integer.toUnsignedLong(id.intValue()))
                .orElse(-1L);
    }

    /**
     * Tells whether the driver sends each text of a batch after the reply to the one before it. Only r2dbc-mariadb does,
     * unless it may join them. If a wrapper hides the driver, the batch stays whole, which is just as safe.
     */
    public static boolean splitsBatches(Connection connection) {
        Connection bare = PooledConnections.unwrap(connection);
        return R2dbcMariaDbInternals.DRIVER.owns(bare)
                && DriverParts.MULTI_QUERIES
                        .reach(bare, () -> R2dbcMariaDbInternals.splitsBatches(bare))
                        .orElse(false);
    }

    /** Tells whether r2dbc-mariadb runs an open transaction again after a lost connection. */
    public static boolean replaysTransactions(ConnectionFactory factory) {
        ConnectionFactory bare = PooledConnections.unwrap(factory);
        return (R2dbcMariaDbInternals.DRIVER.owns(bare)
                        || factory.getMetadata().getName().equalsIgnoreCase("MariaDB"))
                && DriverParts.TRANSACTION_REPLAY
                        .reach(bare, () -> R2dbcMariaDbInternals.replaysTransactions(bare))
                        .orElse(false);
    }
}
