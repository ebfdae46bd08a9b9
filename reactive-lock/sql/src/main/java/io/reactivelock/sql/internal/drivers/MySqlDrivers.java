package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.sql.internal.drivers.DriverMembers.call;
import static io.reactivelock.sql.internal.drivers.DriverMembers.field;
import static io.reactivelock.sql.internal.drivers.DriverMembers.ofField;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionMetadata;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import reactor.core.publisher.Mono;

/**
 * The parts of r2dbc-mysql and r2dbc-mariadb that R2DBC has no method for. Both drivers are optional, so this class uses
 * reflection. A wrapper or a version that hides a part causes a warning.
 */
public final class MySqlDrivers {
    private static final String R2DBC_MYSQL = "io.asyncer.r2dbc.mysql.";

    /** The time for an orderly close, which spares the server's log a warning. */
    private static final Duration ORDERLY = Duration.ofMillis(250);

    private MySqlDrivers() {}

    /**
     * Makes a connection of r2dbc-mysql safe for requests from several threads, and leaves any other as it is. The queue
     * of that driver allows one producer, so it can lose one of two requests, which then never ends. A cancel, a timeout
     * or a keep-alive sends from another thread than the work. The repair wraps the queue, so waiting requests stay.
     */
    public static void repairQueue(Connection connection) {
        Connection bare = PooledConnections.bare(connection);
        if (!isOfR2dbcMySql(bare) && !wrapsR2dbcMySql(bare)) {
            return;
        }
        try {
            Object client = field(bare, "client").get(bare);
            Object requests = field(client, "requestQueue").get(client);
            Field queue = field(requests, "queue");
            synchronized (requests) {
                if (!(queue.get(requests) instanceof SynchronizedQueue)) {
                    queue.set(requests, new SynchronizedQueue<>((Queue<?>) queue.get(requests)));
                }
            }
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            HiddenPart.REQUEST_QUEUE.warnOnce(bare);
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
        return part.getClass().getName().startsWith(R2DBC_MYSQL);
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
        Mono<Void> cut = Mono.defer(() -> ofField(connection, "client", "forceClose")
                .map(closing -> ((Mono<?>) closing).then())
                .orElseGet(() -> close.doFirst(() -> HiddenPart.FORCED_CLOSE.warnOnce(connection))));
        return close.timeout(ORDERLY, cut);
    }

    /** Tells whether an error without a number reports a broken connection. */
    public static boolean isClosed(Throwable error) {
        return error instanceof IOException
                || error.getClass().getSimpleName().equals("AbortedException")
                || (error instanceof IllegalStateException && "Request queue was disposed".equals(error.getMessage()));
    }

    /** Returns the session id in the server's greeting, or -1. A proxy that understands SQL sends an id of its own. */
    public static long greetedId(Connection connection) {
        Connection bare = PooledConnections.bare(connection);
        long id = bare instanceof BridgedConnection bridged ? bridged.greetedId() : greetedIdOfDriver(bare);
        if (id < 0) {
            HiddenPart.SESSION_ID.warnOnce(bare);
        }
        return id;
    }

    private static long greetedIdOfDriver(Connection bare) {
        return ofField(bare, "client", "getContext")
                .flatMap(context -> call(context.getClass(), context, "getConnectionId"))
                .or(() -> call(bare.getClass(), bare, "getThreadId"))
                .map(id -> Integer.toUnsignedLong(((Number) id).intValue()))
                .orElse(-1L);
    }

    /**
     * Tells whether the driver sends each text of a batch after the reply to the one before it. Only r2dbc-mariadb does,
     * unless it may join them. If a wrapper hides that option, the batch stays whole, which is just as safe.
     */
    public static boolean sendsTextsApart(Connection connection) {
        Connection bare = PooledConnections.bare(connection);
        return bare.getClass().getName().startsWith("org.mariadb.r2dbc.")
                && ofField(bare, "configuration", "allowMultiQueries")
                        .filter(Boolean.FALSE::equals)
                        .isPresent();
    }

    /** Tells whether r2dbc-mariadb runs an open transaction again after a lost connection. */
    public static boolean replaysTransactions(ConnectionFactory factory) {
        ConnectionFactory bare = PooledConnections.bare(factory);
        Optional<Object> replays = ofField(bare, "configuration", "isTransactionReplay");
        if (replays.isEmpty() && factory.getMetadata().getName().equalsIgnoreCase("MariaDB")) {
            HiddenPart.TRANSACTION_REPLAY.warnOnce(bare);
        }
        return replays.filter(Boolean.TRUE::equals).isPresent();
    }
}
