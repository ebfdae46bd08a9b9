package io.reactivelock.pgguard.internal;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.shared.internal.reflection.ForeignMember.method;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import io.reactivelock.shared.internal.reflection.HiddenPart;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.CloseableResource;
import io.vertx.core.net.NetSocket;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.util.Loggers;

/**
 * Facts and actions for which the SQL client has no public method. Each version of Vert.x moves the classes, but keeps
 * their names. A wrapper or a version that hides a part causes one warning.
 */
public final class ClientInternals {
    private static final String ADVICE = "Pass the client's own pool without a wrapper, on Vert.x 4.5 to 5.2. On the"
            + " module path, open the client's packages to io.reactivelock.pgguard.";

    static final HiddenPart SOCKET = part(
            "its socket",
            "a dead connection is found only at the limit of its call, and an abandoned statement can still arrive"
                    + " after a network outage");
    static final HiddenPart INTERRUPT =
            part("its cancel request", "an abandoned statement keeps its row locks until it ends by itself");
    private static final HiddenPart DECODER =
            part("its decoder", "the guard asks the server for the state of a transaction, in a further statement");
    private static final HiddenPart OPTIONS =
            part("its options", "the guard needs more round trips, and borrows its second connection from the pool");
    private static final HiddenPart EVENT_LOOP =
            part("its event loop", "the pool may hand out a connection that the guard has just closed");
    private static final HiddenPart SIZE =
            part("its size", "requests with an idempotency key can take all connections unless you set maxRunning");

    private static final ForeignMember POOLED = method(ofClient("SqlConnectionInternal"), "unwrap");
    private static final ForeignMember BARE = method(ofClient("Connection"), "unwrap");

    private static final ForeignType SESSIONS = ofClient("SocketConnectionBase");
    private static final ForeignMember NET_SOCKET = method(SESSIONS, "socket");
    private static final ForeignMember CONTEXT = method(SESSIONS, "context");
    private static final ForeignMember CONNECT_OPTIONS = method(SESSIONS, "connectOptions");
    private static final ForeignMember HANDLERS =
            method(named("io.vertx.core.*.NetSocketInternal"), "channelHandlerContext");

    /** The classes come first, because the module of Vert.x 5 does not export their interface. */
    private static final ForeignMember DRIVER =
            method(ofClient("CloseablePool", "PoolBase", "PoolImpl", "SqlClientInternal"), "driver");

    // The layers around the size of a pool
    private static final ForeignMember DELEGATE = field(ofClient("CloseablePool", "PoolBase"), "delegate");
    private static final ForeignMember RESOURCE = method(named("io.vertx.core.*.CloseableResource"), "get");
    private static final ForeignMember CONNECTIONS = field(ofClient("PoolImpl"), "pool");
    private static final ForeignMember MAX_SIZE = field(ofClient("SqlConnectionPool"), "maxSize");

    private ClientInternals() {}

    private static HiddenPart part(String part, String effect) {
        return new HiddenPart(part, effect, ADVICE);
    }

    private static ForeignType ofClient(String... simpleNames) {
        return named(Stream.of(simpleNames)
                .map(name -> "io.vertx.sqlclient.*." + name)
                .toArray(String[]::new));
    }

    private static ForeignType named(String... names) {
        return new ForeignType(member -> member.setAccessible(true), names);
    }

    /** Tells whether the pool shows the MySQL driver. Needs neither client on the class path. */
    public static boolean isMySql(Pool pool) {
        return hasDriver(pool, "io.vertx.mysqlclient.");
    }

    /** Tells whether the pool shows the PostgreSQL driver. */
    public static boolean isPostgres(Pool pool) {
        return hasDriver(pool, "io.vertx.pgclient.");
    }

    private static boolean hasDriver(Pool pool, String prefix) {
        try {
            Object driver = DRIVER.of(pool);
            return driver != null && driver.getClass().getName().startsWith(prefix);
        } catch (ReflectiveOperationException hidden) { // the first statement fails if the pool is MySQL's after all
            return false;
        }
    }

    /** Returns the most connections of a pool, or 0 if a wrapper or another version of the client hides them. */
    public static int maxSize(Pool pool) {
        return SIZE.reach(pool, () -> (Integer) MAX_SIZE.of(CONNECTIONS.of(innermost(undecorated(pool)))))
                .orElse(0);
    }

    /** The number of layers around a pool depends on the version. */
    private static @Nullable Object innermost(@Nullable Object layer) throws ReflectiveOperationException {
        if (layer == null || CONNECTIONS.type().isInstance(layer)) {
            return layer;
        }
        return innermost((DELEGATE.type().isInstance(layer) ? DELEGATE : RESOURCE).of(layer));
    }

    /**
     * Replaces the pool to which a pool passes its calls.
     *
     * @param decorator returns a pool that is also a {@link Supplier} of its argument
     */
    public static void decorate(Pool pool, UnaryOperator<Pool> decorator) throws ReflectiveOperationException {
        Object layer = DELEGATE.of(pool);
        if (layer instanceof Pool inner) {
            DELEGATE.set(pool, decorator.apply(inner));
        } else if (RESOURCE.of(layer) instanceof Pool inner) {
            DELEGATE.set(pool, DecoratedResource.of(layer, decorator.apply(inner)));
        } else {
            throw new NoSuchFieldException(DELEGATE.toString());
        }
    }

    /** Vert.x 5.2 keeps the inner pool in a resource, which counts the users of a shared pool. */
    private record DecoratedResource(CloseableResource<?> original, Pool get) implements CloseableResource<Pool> {
        /** Has no type of Vert.x 5 in its signature, so that its caller also loads on older versions. */
        static Object of(@Nullable Object original, Pool decorated) {
            return new DecoratedResource((CloseableResource<?>) Objects.requireNonNull(original), decorated);
        }

        @Override
        public Future<Void> shutdown(Duration timeout) {
            return original.shutdown(timeout);
        }
    }

    /** Returns the pool that {@link #decorate} wraps, before or after that call, or else the given pool. */
    public static Pool undecorated(Pool pool) {
        try {
            Object layer = DELEGATE.of(pool);
            if (layer != null && RESOURCE.type().isInstance(layer)) {
                layer = RESOURCE.of(layer);
            }
            return (layer instanceof Supplier<?> decorator ? decorator.get() : layer) instanceof Pool inner
                    ? inner
                    : pool;
        } catch (ReflectiveOperationException hidden) { // decorate fails too
            return pool;
        }
    }

    /** Returns an object that stays the same for each borrower of one session, or the connection if a wrapper hides it. */
    static Object session(SqlConnection connection) {
        try {
            return Objects.requireNonNullElse(bare(connection), connection);
        } catch (ReflectiveOperationException hidden) { // each part of the session warns when it is needed
            return connection;
        }
    }

    /** Returns the handlers of the channel of a {@link #session}, if the client shows them. */
    static Optional<ChannelPipeline> pipeline(Object session) {
        return SOCKET.reach(session, () -> (ChannelHandlerContext) HANDLERS.of(NET_SOCKET.of(session)))
                .map(ChannelHandlerContext::pipeline);
    }

    /** Adds a handler ahead of the client's decoder, and returns false if the connection is closed or hides that. */
    static boolean addBeforeDecoder(ChannelPipeline pipeline, String name, ChannelHandler handler) {
        try {
            pipeline.addBefore("codec", name, handler);
            return true;
        } catch (NoSuchElementException noDecoder) {
            if (pipeline.channel().isOpen()) { // a closed channel has lost its handlers
                DECODER.warnOnce(pipeline);
            }
            return false;
        }
    }

    /** Returns the options of a {@link #session}, if the client shows them. */
    static Optional<SqlConnectOptions> options(Object session) {
        return OPTIONS.reach(session, () -> (SqlConnectOptions) CONNECT_OPTIONS.of(session));
    }

    /** Returns a factory of pools with one connection like a {@link #session}, if the client shows its options. */
    static Optional<Supplier<Pool>> twinPool(Object session) {
        return context(session)
                .flatMap(loop -> options(session)
                        .map(options -> () -> Pool.pool(loop.owner(), options, new PoolOptions().setMaxSize(1))));
    }

    /** Returns the context on whose event loop a {@link #session} runs, if the client shows it. */
    static Optional<Context> context(Object session) {
        return EVENT_LOOP.reach(session, () -> (Context) CONTEXT.of(session));
    }

    /**
     * Closes the socket behind a pooled connection. {@code close} would wait for replies, and return it to its pool.
     */
    static void closeSocket(SqlConnection connection) {
        try {
            ((NetSocket) Objects.requireNonNull(NET_SOCKET.of(bare(connection)))).close();
        } catch (ReflectiveOperationException e) {
            // Each of these failures costs the pool a connection, so each one is logged.
            Loggers.getLogger(ClientInternals.class)
                    .warn(
                            "Could not close an unusable database connection. The pool has lost one connection. Give"
                                    + " the guard a pool that does not wrap its connections",
                            e);
        }
    }

    /**
     * Runs an action when the pool has removed a connection that has reported its end. The client reports first, and
     * removes in the same task of the socket's event loop. That can be another thread than the borrower's.
     */
    static void afterEviction(SqlConnection connection, Runnable action) {
        context(session(connection)).ifPresentOrElse(loop -> loop.runOnContext(removed -> action.run()), action);
    }

    private static @Nullable Object bare(SqlConnection connection) throws ReflectiveOperationException {
        return BARE.of(POOLED.of(connection));
    }
}
