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

/** Access to the driver below a pool. R2DBC has no method that removes a connection from its pool. */
public final class PooledConnections {
    private static final Logger LOG = Loggers.getLogger(PooledConnections.class);

    private PooledConnections() {}

    /** Returns the driver's connection below pools and other wrappers. */
    public static Connection unwrap(Connection connection) {
        return connection instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof Connection inner
                ? unwrap(inner)
                : connection;
    }

    /** Returns the driver's factory below pools and other wrappers. */
    public static ConnectionFactory unwrap(ConnectionFactory factory) {
        return factory instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof ConnectionFactory inner
                ? unwrap(inner)
                : factory;
    }

    /**
     * Returns a factory of connections outside a pool. It looks for the driver's factory at each login, because a proxy may
     * replace the pool to change the password, as Spring Cloud's refresh scope does.
     */
    public static ConnectionFactory beside(ConnectionFactory pool) {
        return new Beside(pool);
    }

    private record Beside(ConnectionFactory pool) implements ConnectionFactory {
        @Override
        public Mono<Connection> create() {
            return Mono.defer(() -> Mono.fromDirect(unwrap(pool).create()));
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return unwrap(pool).getMetadata();
        }
    }

    /** Returns the socket of a connection, or warns once if a wrapper or another version hides it. */
    public static Optional<DriverSocket> socket(Connection connection) {
        Connection bare = unwrap(connection);
        return bare instanceof BridgedConnection bridged ? bridged.wire() : R2dbcDrivers.wire(bare);
    }

    /** Drops the requests that a silent connection has not delivered, or warns if its socket is hidden. (A14) */
    public static void reset(Connection connection) {
        socket(connection).ifPresent(DriverSocket::reset);
    }

    /** Returns a connection to its pool, or {@linkplain #discard discards} it, and then runs the callback. */
    public static void release(
            Connection connection, boolean isUnusable, ReplyTimeouts timeouts, Context context, Runnable then) {
        if (isUnusable) {
            discard(connection, timeouts).subscribe(null, null, then, context);
        } else {
            close(connection, timeouts, context, then);
        }
    }

    /**
     * Closes a broken connection permanently. The driver's connection is closed first, so the pool drops it on its
     * return and resolves the host name again for the next one. Both steps run even after a cancel.
     */
    public static Mono<Void> discard(Connection connection, ReplyTimeouts timeouts) {
        return Mono.create(sink -> {
            Context context = Context.of(sink.contextView());
            Connection bare = unwrap(connection);
            neverReuse(bare);
            Runnable done = sink::success;
            close(
                    bare,
                    timeouts,
                    context,
                    bare == connection ? done : () -> close(connection, timeouts, context, done));
        });
    }

    /** Keeps the session of a {@code DedicatedConnection} from every later borrower, even after an orderly close. */
    public static void neverReuse(Connection connection) {
        if (unwrap(connection) instanceof BridgedConnection bridged) {
            bridged.markUnusable();
        }
    }

    /**
     * Ends the use of a healthy connection whose session the library has changed. A JDBC session is restored, because it
     * may belong to the application's pool. Any other is discarded.
     */
    public static Mono<Void> retire(Connection connection, ReplyTimeouts timeouts) {
        return connection instanceof BridgedConnection
                ? Mono.create(sink -> close(connection, timeouts, Context.of(sink.contextView()), sink::success))
                : discard(connection, timeouts);
    }

    /**
     * Ends a silent connection, and drops the requests that it has not delivered. The pool drops the connection on its
     * return.
     */
    public static Mono<Void> abort(Connection connection, ReplyTimeouts timeouts) {
        return discard(unwrap(connection), timeouts).doFirst(() -> reset(connection));
    }

    /**
     * Closes a connection or returns it to its pool, and then runs the callback, at the latest after the timeout. The
     * timeout does not cancel the close, because that would leave the socket open.
     *
     * <p>A driver's connection is closed on another thread. r2dbc-postgresql spins in {@code close()} until it has
     * stopped delivering buffered messages, so a close from within that delivery never returns.
     */
    private static void close(Connection connection, ReplyTimeouts timeouts, Context context, Runnable then) {
        Mono<Void> close = MySqlDrivers.close(connection);
        Closing closing = new Closing(timeouts, then);
        (unwrap(connection) == connection ? close.subscribeOn(Schedulers.parallel()) : close)
                .subscribe(null, closing::failed, closing::completed, context);
        timeouts.begin(closing);
    }

    /** The wait for a close. A failure is only logged, because it must not hide the outcome of a statement. */
    private static final class Closing extends ReplyTimeouts.Wait {
        private final ReplyTimeouts timeouts;
        private final Runnable then;

        Closing(ReplyTimeouts timeouts, Runnable then) {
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
