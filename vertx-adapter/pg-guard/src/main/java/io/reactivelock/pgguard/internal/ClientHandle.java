package io.reactivelock.pgguard.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.session.Handle;
import io.reactivelock.fencing.internal.session.HandleType;
import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.sqlclient.Cursor;
import io.vertx.sqlclient.PreparedStatement;
import io.vertx.sqlclient.Query;
import io.vertx.sqlclient.RowStream;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlConnection;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A connection, query, prepared statement or cursor in a user's work. Each call that sends passes the barrier. */
public final class ClientHandle extends Handle {
    private static final ClassValue<HandleType> INTERFACES =
            interfaces(type -> Stream.of(SqlClient.class, Query.class, PreparedStatement.class, Cursor.class)
                    .anyMatch(role -> role.isAssignableFrom(type)));

    private static final Set<String> ENDINGS = Set.of("begin", "resetConnection", "changeUser");

    private ClientHandle(Object target, RequestBarrier barrier) {
        super(target, barrier);
    }

    static SqlConnection of(SqlConnection connection, RequestBarrier barrier) {
        return (SqlConnection) new ClientHandle(connection, barrier).proxy(INTERFACES);
    }

    /** Returns the barrier of a work's connection, for a further handle on top of it. */
    public static RequestBarrier gateOf(SqlConnection handle) {
        return ((ClientHandle) Proxy.getInvocationHandler(handle)).barrier;
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        String name = method.getName();
        if (takesCallback(method)) {
            return callWithFuture(method, arguments);
        }
        if (target instanceof SqlClient && arguments != null && arguments[0] instanceof String sql) {
            barrier.inspect(sql);
        }
        if (method.getReturnType() != Future.class) {
            return lent(method.invoke(target, arguments));
        }
        if (name.equals("close")) {
            // The guard closes the connection. Other objects only free their place on the server, even after the work.
            return target instanceof SqlClient ? Future.succeededFuture() : method.invoke(target, arguments);
        }
        if (ENDINGS.contains(name)) {
            return Future.failedFuture(barrier.reject(name));
        }
        RequestBarrier.Request request;
        try {
            request = barrier.admit(null).countedAs(PendingCalls.FOR_SERVER);
        } catch (FencingGuardException refusal) {
            return Future.failedFuture(refusal);
        }
        try {
            Future<?> reply = ((Future<?>) method.invoke(target, arguments)).onComplete(done -> request.end());
            return name.equals("prepare") ? reply.map(this::lent) : reply;
        } catch (ReflectiveOperationException notSent) {
            request.end();
            throw notSent;
        }
    }

    /** Vert.x 4 has each method that sends twice: with a future, and with a callback as its last parameter. */
    private static boolean takesCallback(Method method) {
        int count = method.getParameterCount();
        if (count == 0 || method.getParameterTypes()[count - 1] != Handler.class) {
            return false;
        }
        Type last = method.getGenericParameterTypes()[count - 1];
        return last instanceof ParameterizedType handler
                && handler.getActualTypeArguments()[0] instanceof ParameterizedType event
                && event.getRawType() == AsyncResult.class;
    }

    @SuppressWarnings("unchecked") // both forms of a method have the same type of result
    private Object callWithFuture(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        int last = arguments.length - 1;
        Method twin =
                method.getDeclaringClass().getMethod(method.getName(), Arrays.copyOf(method.getParameterTypes(), last));
        Object result = Objects.requireNonNull(call(twin, Arrays.copyOf(arguments, last)));
        reply((Future<Object>) result, (Handler<AsyncResult<Object>>) arguments[last]);
        return target;
    }

    static <T> void reply(Future<T> result, @Nullable Handler<AsyncResult<T>> callback) {
        if (callback != null) {
            result.onComplete(callback);
        }
    }

    private @Nullable Object lent(@Nullable Object value) {
        if (value instanceof RowStream<?> rows) {
            return new GatedRowStream<>(rows, barrier);
        }
        return value == null || value == target ? value : new ClientHandle(value, barrier).proxy(INTERFACES);
    }
}
