package io.reactivelock.pgguard;

import io.netty.channel.ChannelPipeline;
import io.vertx.core.Context;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.internal.SqlConnectionInternal;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Facts and actions for which the SQL client has no public method. Reflection is needed because Vert.x 5.1 moved the
 * classes, but kept their method names.
 */
final class ClientInternals {
    private static final Logger LOG = System.getLogger(ClientInternals.class.getName());

    /** A cache, because each call of the guard needs these methods. */
    private static final ClassValue<Map<String, Method>> METHODS = new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private ClientInternals() {}

    /** Tells whether the pool shows the MySQL driver. Needs neither client on the class path. */
    static boolean isMySql(Pool pool) {
        try {
            Object driver = pool.getClass().getMethod("driver").invoke(pool);
            return driver != null && driver.getClass().getName().startsWith("io.vertx.mysqlclient.");
        } catch (ReflectiveOperationException hidden) { // a wrapper, or a package that its module does not export
            return false;
        }
    }

    /** Returns an object that stays the same for each borrower of one session, if the client shows it. */
    static Optional<Object> session(SqlConnection connection) {
        try {
            return Optional.of(bare(connection));
        } catch (ReflectiveOperationException | IllegalArgumentException hidden) {
            return Optional.empty();
        }
    }

    /** Returns the handlers of a connection's channel, if the client shows them. */
    static Optional<ChannelPipeline> pipeline(SqlConnection connection) {
        try {
            return Optional.of(socket(connection).channelHandlerContext().pipeline());
        } catch (ReflectiveOperationException | IllegalArgumentException hidden) {
            return Optional.empty();
        }
    }

    /**
     * Closes the socket behind a pooled connection. {@code close} would wait for replies, and return it to its pool.
     */
    static void closeSocket(SqlConnection connection) {
        try {
            socket(connection).close();
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            LOG.log(
                    Level.WARNING,
                    "Could not close an unusable database connection. The pool has lost one connection",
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

    private static NetSocketInternal socket(SqlConnection connection) throws ReflectiveOperationException {
        Object bare = bare(connection);
        return (NetSocketInternal) method(bare.getClass(), "socket").invoke(bare);
    }

    private static Object bare(SqlConnection connection) throws ReflectiveOperationException {
        Method unwrap = method(SqlConnectionInternal.class, "unwrap");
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
