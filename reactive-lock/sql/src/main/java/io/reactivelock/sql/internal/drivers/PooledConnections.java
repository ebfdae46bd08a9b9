package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.Optional;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * Unwraps, releases and evicts R2DBC connections for the lock backends and guards. R2DBC has no method that evicts a
 * connection, so this class closes the driver's connection inside the pool's wrapper, and the pool drops it on release.
 * Any thread may call these methods, and none blocks.
 */
public final class PooledConnections {
    private static final Logger LOG = Loggers.getLogger(PooledConnections.class);

    private PooledConnections() {}

    /** Returns the driver's connection, or the first wrapper around it that does not expose it as {@link Wrapped}. */
    public static Connection unwrap(Connection connection) {
        return connection instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof Connection inner
                ? unwrap(inner)
                : connection;
    }

    /** Returns the driver's factory, or the first wrapper around it that does not expose it as {@link Wrapped}. */
    public static ConnectionFactory unwrap(ConnectionFactory factory) {
        return factory instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof ConnectionFactory inner
                ? unwrap(inner)
                : factory;
    }

    /**
     * Returns a factory that opens connections outside the pool, or borrows them if the pool cannot be unwrapped. It
     * unwraps the pool again for each connection, because a proxy may replace the pool to change the password, as
     * Spring Cloud's refresh scope does.
     */
    public static ConnectionFactory unpooled(ConnectionFactory pool) {
        return new UnpooledFactory(pool);
    }

    private record UnpooledFactory(ConnectionFactory pool) implements ConnectionFactory {
        @Override
        public Mono<Connection> create() {
            return Mono.defer(() -> Mono.fromDirect(unwrap(pool).create()));
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return unwrap(pool).getMetadata();
        }
    }

    /** Returns the socket, or empty if there is none or it is hidden. A hidden socket causes a one-time warning. */
    public static Optional<DriverSocket> socket(Connection connection) {
        Connection physical = unwrap(connection);
        if (physical instanceof BridgedConnection bridged) {
            return bridged.socket();
        }
        return DriverParts.SOCKET.reach(
                physical, () -> NettySocket.ofReactor(R2dbcDrivers.of(physical).transport(physical)));
    }

    /** Resets the socket, so that an abandoned request cannot arrive later. Warns if the socket is hidden. (A14) */
    public static void reset(Connection connection) {
        socket(connection).ifPresent(DriverSocket::reset);
    }

    /**
     * Returns a connection to its pool, or {@linkplain #discard discards} it if it is unusable. The callback runs
     * afterwards, even if the close fails or times out.
     */
    public static void release(
            Connection connection, boolean isUnusable, ReplyTimeouts timeouts, Context context, Runnable then) {
        if (isUnusable) {
            discard(connection, timeouts).subscribe(null, null, then, context);
        } else {
            close(connection, timeouts, context, then);
        }
    }

    /**
     * Closes a connection permanently, on subscription. The driver's connection is closed first, so the pool drops it
     * on its return and resolves the host name again for the next one. Both steps run even after a cancel, and a
     * failure or timeout of either is only logged.
     */
    public static Mono<Void> discard(Connection connection, ReplyTimeouts timeouts) {
        return Mono.create(sink -> {
            Context context = Context.of(sink.contextView());
            Connection physical = unwrap(connection);
            neverReuse(physical);
            Runnable done = sink::success;
            close(
                    physical,
                    timeouts,
                    context,
                    physical == connection ? done : () -> close(connection, timeouts, context, done));
        });
    }

    /**
     * Makes a bridged JDBC connection leave its pool when it is closed, even by {@link #retire}. R2DBC connections need
     * no mark, because that method discards them anyway.
     */
    public static void neverReuse(Connection connection) {
        if (unwrap(connection) instanceof BridgedConnection bridged) {
            bridged.markUnusable();
        }
    }

    /**
     * Closes a healthy connection whose session settings the library has changed. A bridged JDBC connection that
     * belongs to the application's pool returns there with its settings restored, unless {@link #neverReuse} has marked
     * it. Any other connection is discarded.
     */
    public static Mono<Void> retire(Connection connection, ReplyTimeouts timeouts) {
        return connection instanceof BridgedConnection
                ? Mono.create(sink -> close(connection, timeouts, Context.of(sink.contextView()), sink::success))
                : discard(connection, timeouts);
    }

    /**
     * Resets the socket of an unresponsive connection, and closes the driver's connection. The borrower must still
     * release the pool's wrapper, which the pool then evicts.
     */
    public static Mono<Void> abort(Connection connection, ReplyTimeouts timeouts) {
        return discard(unwrap(connection), timeouts).doFirst(() -> reset(connection));
    }

    /**
     * Closes a connection or returns it to its pool, and then runs the callback, at the latest after the timeout. The
     * timeout does not cancel the close, because that would leave the socket open.
     *
     * <p>A driver's connection is closed on another thread. r2dbc-postgresql 1.1.3 spins in {@code close()} until it
     * has stopped delivering buffered messages, so a close from within that delivery never returns.
     */
    private static void close(Connection connection, ReplyTimeouts timeouts, Context context, Runnable then) {
        Mono<Void> close = MySqlDrivers.close(connection);
        PendingClose pending = new PendingClose(timeouts, then);
        (unwrap(connection) == connection ? close.subscribeOn(Schedulers.parallel()) : close)
                .subscribe(null, pending::failed, pending::completed, context);
        timeouts.begin(pending);
    }

    /** The wait for a close. A failure is only logged, because it must not hide the outcome of a statement. */
    private static final class PendingClose extends ReplyTimeouts.Wait {
        private final ReplyTimeouts timeouts;
        private final Runnable then;

        PendingClose(ReplyTimeouts timeouts, Runnable then) {
            this.timeouts = timeouts;
            this.then = then;
        }

        void completed() {
            if (timeouts.end(this)) {
                then.run();
            }
        }

        void failed(Throwable error) {
            LOG.warn("Could not close a database connection", error);
            completed();
        }

        @Override
        protected void expired() {
            LOG.warn("A database connection did not close within {}", timeouts.length());
            then.run();
        }
    }
}
