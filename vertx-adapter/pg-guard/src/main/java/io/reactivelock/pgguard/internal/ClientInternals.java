package io.reactivelock.pgguard.internal;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.vertx.core.Context;
import io.vertx.core.net.NetSocket;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import reactor.util.Loggers;

/**
 * Facts and actions for which the SQL client has no public method. Reflection is needed because Vert.x 5.0 and 5.1
 * moved the classes, but kept their method names.
 */
public final class ClientInternals {
    private static final Logger LOG = System.getLogger(ClientInternals.class.getName());

    /** A cache, because each call of the guard needs these methods. */
    private static final ClassValue<Map<String, Method>> METHODS = new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private static final Class<?> CONNECTION = connectionType();

    private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

    private ClientInternals() {}

    /** Warns once for each class of an object that hides a part, and names the protection that is lost with it. */
    static void warnOnce(Object owner, String partAndEffect) {
        String event = owner.getClass().getName() + " hides " + partAndEffect;
        if (WARNED.add(event)) {
            Loggers.getLogger(ClientInternals.class)
                    .warn("{}. Pass the client's own pool without a wrapper, on Vert.x 4.5 to 5.2.", event);
        }
    }

    private static Class<?> connectionType() {
        for (String folder : List.of("internal", "impl")) {
            try {
                return Class.forName("io.vertx.sqlclient." + folder + ".SqlConnectionInternal");
            } catch (ClassNotFoundException otherVersion) {
                LOG.log(Level.TRACE, "This version of Vert.x has the class in another package", otherVersion);
            }
        }
        return SqlConnection.class;
    }

    /** Tells whether the pool shows the MySQL driver. Needs neither client on the class path. */
    public static boolean isMySql(Pool pool) {
        try {
            Object driver = pool.getClass().getMethod("driver").invoke(pool);
            return driver != null && driver.getClass().getName().startsWith("io.vertx.mysqlclient.");
        } catch (ReflectiveOperationException hidden) { // a wrapper, or a package that its module does not export
            return false;
        }
    }

    /** Returns the most connections of a pool, or 0 if a wrapper or another version of the client hides them. */
    public static int maxSize(Pool pool) {
        try {
            Object layer = pool;
            for (int depth = 0; depth < 8 && !(layer instanceof Integer); depth++) {
                layer = inner(layer);
            }
            if (layer instanceof Integer size) {
                return size;
            }
        } catch (ReflectiveOperationException | InaccessibleObjectException hidden) {
            LOG.log(Level.TRACE, "The pool hides its size", hidden);
        }
        warnOnce(
                pool,
                "its size, so requests with an idempotency key can take all connections unless you set maxRunning");
        return 0;
    }

    /** Returns the next of the client's layers around the size of a pool. Their number depends on the version. */
    private static Object inner(Object layer) throws ReflectiveOperationException {
        for (Class<?> type = layer.getClass(); type.getName().startsWith("io.vertx."); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(type.getSimpleName().equals("SqlConnectionPool") ? "maxSize" : "pool")
                        || field.getName().equals("delegate")) {
                    field.setAccessible(true);
                    return field.get(layer);
                }
            }
        }
        if (!layer.getClass().getName().startsWith("io.vertx.")) {
            throw new NoSuchFieldException("a wrapper of the application");
        }
        Method get = layer.getClass().getMethod("get");
        get.setAccessible(true);
        return get.invoke(layer);
    }

    /** Returns an object that stays the same for each borrower of one session, or the connection if a wrapper hides it. */
    static Object session(SqlConnection connection) {
        try {
            return bare(connection);
        } catch (ReflectiveOperationException | IllegalArgumentException hidden) {
            return connection;
        }
    }

    /** Returns the handlers of the channel of a {@link #session}, if the client shows them. */
    static Optional<ChannelPipeline> pipeline(Object session) {
        try {
            Method socket = method(session.getClass(), "socket");
            Object handlers =
                    method(socket.getReturnType(), "channelHandlerContext").invoke(socket.invoke(session));
            return Optional.of(((ChannelHandlerContext) handlers).pipeline());
        } catch (ReflectiveOperationException | IllegalArgumentException hidden) {
            return Optional.empty();
        }
    }

    /** Returns the options of a {@link #session}, if the client shows them. */
    static Optional<SqlConnectOptions> options(Object session) {
        try {
            Field field = session.getClass().getDeclaredField("connectOptions");
            field.setAccessible(true);
            return Optional.ofNullable((SqlConnectOptions) field.get(session));
        } catch (ReflectiveOperationException | InaccessibleObjectException | ClassCastException hidden) {
            return Optional.empty();
        }
    }

    /** Returns a factory of pools with one connection like a {@link #session}, if the client shows its options. */
    static Optional<Supplier<Pool>> twinPool(Object session) {
        return context(session)
                .flatMap(loop -> options(session)
                        .map(options -> () -> Pool.pool(loop.owner(), options, new PoolOptions().setMaxSize(1))));
    }

    /** Returns the context on whose event loop a {@link #session} runs, if the client shows it. */
    static Optional<Context> context(Object session) {
        try {
            return Optional.of((Context) method(session.getClass(), "context").invoke(session));
        } catch (ReflectiveOperationException | ClassCastException hidden) {
            return Optional.empty();
        }
    }

    /**
     * Closes the socket behind a pooled connection. {@code close} would wait for replies, and return it to its pool.
     */
    static void closeSocket(SqlConnection connection) {
        try {
            Object bare = bare(connection);
            ((NetSocket) method(bare.getClass(), "socket").invoke(bare)).close();
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            LOG.log(
                    Level.WARNING,
                    "Could not close an unusable database connection. The pool has lost one connection. Give the"
                            + " guard a pool that does not wrap its connections",
                    e);
        }
    }

    /**
     * Runs an action when the pool has removed a connection that has reported its end. The client reports first, and
     * removes in the same task of the socket's event loop. That can be another thread than the borrower's.
     */
    static void afterEviction(SqlConnection connection, Runnable action) {
        try {
            Object bare = bare(connection);
            ((Context) bare.getClass().getMethod("context").invoke(bare)).runOnContext(removed -> action.run());
        } catch (ReflectiveOperationException | IllegalArgumentException hidden) {
            action.run();
        }
    }

    private static Object bare(SqlConnection connection) throws ReflectiveOperationException {
        Method unwrap = method(CONNECTION, "unwrap");
        return method(unwrap.getReturnType(), "unwrap").invoke(unwrap.invoke(connection));
    }

    private static Method method(Class<?> type, String name) throws NoSuchMethodException {
        Map<String, Method> known = METHODS.get(type);
        Method method = known.get(name);
        if (method == null) {
            method = type.getMethod(name);
            known.put(name, method);
        }
        return method;
    }
}
