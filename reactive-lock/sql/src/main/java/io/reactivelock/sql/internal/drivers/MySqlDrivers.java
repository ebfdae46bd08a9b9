package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionMetadata;
import java.io.IOException;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Workarounds and option lookups for r2dbc-mysql and r2dbc-mariadb. The lock backends and the guard call them from any
 * thread. The public methods accept pooled and plain connections. If a wrapper or an unsupported version hides a
 * driver's member, the method continues without it, usually with a one-time warning.
 */
public final class MySqlDrivers {

    /** How long to try a graceful close, which avoids a warning in the server's log. */
    private static final Duration GRACEFUL_CLOSE_TIMEOUT = Duration.ofMillis(250);

    private MySqlDrivers() {}

    /**
     * Makes an r2dbc-mysql connection safe for requests from several threads, and ignores other drivers.
     *
     * <p>The {@code RequestQueue} of r2dbc-mysql 1.4.3 supports only one producer, so it can lose one of two concurrent
     * requests, which then never completes. Cancellations, timeouts and keep-alives can all send from a different
     * thread than the work.
     */
    public static void repairQueue(Connection connection) {
        Connection unwrapped = PooledConnections.unwrap(connection);
        if (R2dbcMySqlInternals.DRIVER.owns(unwrapped) || wrapsR2dbcMySql(unwrapped)) {
            DriverParts.REQUEST_QUEUE.reach(unwrapped, () -> R2dbcMySqlInternals.synchronizeQueue(unwrapped));
        }
    }

    /**
     * Returns the database product name for a connection of any driver. For r2dbc-mysql it is always "MySQL", because
     * version 1.4.3 reports the server's {@code version_comment} instead, such as "Debian 12".
     */
    public static String productOf(Connection connection) {
        ConnectionMetadata metadata = connection.getMetadata();
        return R2dbcMySqlInternals.DRIVER.owns(metadata) ? "MySQL" : metadata.getDatabaseProductName();
    }

    /** Detects r2dbc-mysql by its metadata, behind a wrapper that does not implement {@code Wrapped}. */
    private static boolean wrapsR2dbcMySql(Connection unwrapped) {
        try {
            return !(unwrapped instanceof BridgedConnection)
                    && R2dbcMySqlInternals.DRIVER.owns(unwrapped.getMetadata());
        } catch (RuntimeException noMetadata) {
            return false;
        }
    }

    /**
     * Closes a connection of any driver, by force if an unwrapped r2dbc-mysql connection takes too long. Version 1.4.3
     * queues {@code close()} behind the running statement, so a connection to an unresponsive server would keep its
     * slot in the pool until TCP gives up. (G10)
     *
     * @see <a href="https://github.com/asyncer-io/r2dbc-mysql/issues/349">The upstream issue</a>
     */
    static Mono<Void> close(Connection connection) {
        Mono<Void> close = Mono.defer(() -> Mono.from(connection.close()));
        if (!R2dbcMySqlInternals.DRIVER.owns(connection)) {
            return close;
        }
        Mono<Void> forceClose = Mono.defer(() -> DriverParts.FORCED_CLOSE
                .<Mono<?>>reach(connection, () -> R2dbcMySqlInternals.forceClose(connection))
                .map(Mono::then)
                .orElse(close));
        return close.timeout(GRACEFUL_CLOSE_TIMEOUT, forceClose);
    }

    /**
     * Returns whether an error without an error number means that the connection is broken. r2dbc-mysql 1.4.3 passes on
     * Reactor Netty's {@code AbortedException}, and fails queued requests with an {@code IllegalStateException}.
     */
    public static boolean isClosed(Throwable error) {
        return error instanceof IOException
                || error.getClass().getSimpleName().equals("AbortedException")
                || (error instanceof IllegalStateException && "Request queue was disposed".equals(error.getMessage()));
    }

    /**
     * Returns whether the driver is r2dbc-mariadb without {@code allowMultiQueries}, which sends each statement of a
     * {@code Batch} only after the previous reply. Returns false if a wrapper hides the driver: the guard then keeps
     * the batch whole, which is just as safe.
     */
    public static boolean splitsBatches(Connection connection) {
        Connection unwrapped = PooledConnections.unwrap(connection);
        return R2dbcMariaDbInternals.DRIVER.owns(unwrapped)
                && DriverParts.MULTI_QUERIES
                        .reach(unwrapped, () -> R2dbcMariaDbInternals.splitsBatches(unwrapped))
                        .orElse(false);
    }

    /**
     * Returns whether r2dbc-mariadb has {@code transactionReplay} on, and so reruns a transaction after a reconnect. If
     * the option is hidden, it warns once and returns false.
     */
    public static boolean replaysTransactions(ConnectionFactory factory) {
        ConnectionFactory unwrapped = PooledConnections.unwrap(factory);
        return (R2dbcMariaDbInternals.DRIVER.owns(unwrapped)
                        || factory.getMetadata().getName().equalsIgnoreCase("MariaDB"))
                && DriverParts.TRANSACTION_REPLAY
                        .reach(unwrapped, () -> R2dbcMariaDbInternals.replaysTransactions(unwrapped))
                        .orElse(false);
    }
}
