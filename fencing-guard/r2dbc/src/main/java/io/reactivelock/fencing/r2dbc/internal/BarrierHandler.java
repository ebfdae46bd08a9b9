package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.fencing.internal.session.Handle;
import io.reactivelock.fencing.internal.session.HandleType;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The invocation handler that wraps each publisher of a connection, statement, batch or result in a {@link
 * TrackedRequest}. The {@link RequestBarrier} of the callback, transaction or statement can then wait for running
 * requests, and reject late ones. Only {@code getNotifications} is passed on untracked. Each wrapped object has its own
 * handler, which runs on the caller's thread.
 *
 * <p>It backs the connection that a callback of {@code guard.write} receives, where it also rejects the methods for
 * transaction control and ignores {@code close}, and the results of a {@link FencedR2dbcConnection}. Results
 * need it because r2dbc-postgresql 1.1 sends a parameterized statement only when its result is consumed
 * (r2dbc-postgresql#427).
 */
final class BarrierHandler extends Handle {
    private static final Set<String> TRANSACTION_METHODS =
            Set.of("beginTransaction", "commitTransaction", "rollbackTransaction", "setAutoCommit");

    /** The proxy type for each driver class, with those of its interfaces through which SQL can be sent. */
    static final ClassValue<HandleType> INTERFACES =
            interfaces(type -> type.getName().equals("io.r2dbc.postgresql.api.CopyInBuilder")
                    || Stream.of(Connection.class, Statement.class, Batch.class, Result.class, Wrapped.class)
                            .anyMatch(role -> role.isAssignableFrom(type)));

    private final R2dbcSession session;

    /** The request that has emitted the target, if the target is a result. */
    private final RequestBarrier.@Nullable Request execution;

    /** Whether the target has several bindings or SQL strings. In a callback, any {@code add} sets it. */
    private volatile boolean isBatch;

    /** Whether the target is a result of an application's {@linkplain #isLazyBatch lazy batch}. */
    private volatile boolean isLazyBatchResult;

    private final Origin origin;

    /** Who sent a request, which determines whether its results may be consumed after the transaction. */
    enum Origin {
        /** The guard, or a callback in the guard's transaction. Late consumers are rejected. */
        WORK,

        /** An application whose statement is sent before its result is emitted. Late consumers are harmless. */
        APPLICATION,

        /** An application whose statement is sent only when its result is consumed. Late consumers are rejected. */
        APPLICATION_LAZY
    }

    BarrierHandler(
            Object target,
            RequestBarrier barrier,
            R2dbcSession session,
            RequestBarrier.@Nullable Request execution,
            Origin origin) {
        super(target, barrier);
        this.session = session;
        this.execution = execution;
        this.origin = origin;
    }

    /** Returns the connection proxy for a callback that runs in the guard's transaction. */
    static Connection of(R2dbcSession session, RequestBarrier barrier) {
        return (Connection)
                new BarrierHandler(session.connection(), barrier, session, null, Origin.WORK).proxy(INTERFACES);
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        String name = method.getName();
        Object receiver = target;
        if ((name.equals("createStatement") || name.equals("add") || name.equals("copyIn"))
                && arguments != null
                && arguments[0] instanceof String sql) {
            barrier.inspect(sql);
        }
        if (target instanceof Connection connection) {
            if (name.equals("close")) {
                return Mono.empty(); // the guard closes the connection after the transaction
            }
            if (TRANSACTION_METHODS.contains(name)) {
                return Mono.error(() -> barrier.reject(name));
            }
            receiver = receiver(connection, method, barrier);
        } else if (name.equals("add")) {
            isBatch = true;
        } else if (name.equals("flatMap") && arguments != null && arguments[0] instanceof Function<?, ?> reader) {
            arguments[0] = reportingErrors(reader);
        }
        Object value = method.invoke(receiver, arguments);
        if (value == null || value == target || name.equals("getNotifications")) {
            return value;
        }
        if (value instanceof Publisher<?> request) {
            return withTypeOf(request, new TrackedRequest(request, this));
        }
        Object wrapped = new BarrierHandler(value, barrier, session, execution, origin).proxy(INTERFACES);
        return canReturn(wrapped, method, arguments) ? wrapped : value;
    }

    /**
     * Wraps the function of {@code Result.flatMap}, so that error segments reach the barrier. They cause no
     * {@code onError} signal, but on MySQL they can mean that the server has rolled back the application's transaction.
     * On PostgreSQL and for {@link Origin#WORK}, the function stays unchanged.
     */
    @SuppressWarnings("unchecked") // Result.flatMap declares this type
    private Object reportingErrors(Function<?, ?> reader) {
        if (origin == Origin.WORK || !session.pool().isMySql()) {
            return reader;
        }
        Function<Result.Segment, ?> mapper = (Function<Result.Segment, ?>) reader;
        return (Function<Result.Segment, Object>) segment -> {
            if (segment instanceof Result.Message message) {
                barrier.failed(message.exception()).onErrorComplete().subscribe();
            }
            return mapper.apply(segment);
        };
    }

    /** Wraps a publisher that the target has returned, so that the barrier tracks it. */
    Flux<Object> track(Publisher<?> request, boolean isBatch) {
        this.isBatch = isBatch;
        return new TrackedRequest(request, this);
    }

    /**
     * Returns the connection on which to invoke a method. After the transaction, that is the driver's own: a released
     * pooled connection would throw before the barrier could reject the late statement with its warning.
     */
    static Connection receiver(Connection connection, Method method, RequestBarrier barrier) {
        return barrier.isRevoked() && method.getDeclaringClass() == Connection.class
                ? PooledConnections.unwrap(connection)
                : connection;
    }

    /** Returns the invocation handler of a dynamic proxy, or null for any other object. */
    static @Nullable InvocationHandler handlerOf(Object object) {
        return object instanceof Proxy ? Proxy.getInvocationHandler(object) : null;
    }

    /** Returns the replacement as a Mono if the original is one, because drivers' interfaces declare Mono or Flux. */
    static Publisher<Object> withTypeOf(Publisher<?> original, Flux<Object> replacement) {
        return original instanceof Mono ? Mono.fromDirect(replacement) : replacement;
    }

    /** Returns whether a call can return the proxy. {@code unwrap(Class)} may ask for a type that the proxy lacks. */
    static boolean canReturn(@Nullable Object proxy, Method method, @Nullable Object[] arguments) {
        return !method.getName().equals("unwrap")
                || arguments == null
                || !(arguments[0] instanceof Class<?> type)
                || type.isInstance(proxy);
    }

    /** Records a failed request with the barrier, and emits the error for the subscriber. */
    Mono<Throwable> translateError(Throwable error) {
        return barrier.failed(error);
    }

    /** Registers a request with the barrier, or throws. Returns null for a harmless late consumer of a result. */
    RequestBarrier.@Nullable Request admit() {
        return origin == Origin.APPLICATION && target instanceof Result
                ? barrier.admitIfOpen()
                : barrier.admit(execution);
    }

    /**
     * Returns whether a request may read ahead. Lazy results may not be buffered, because they are rejected once their
     * request has ended.
     */
    boolean mayReadAhead() {
        return origin == Origin.APPLICATION || (origin == Origin.APPLICATION_LAZY && !emitsResults());
    }

    /** Returns the proxy for a result that the target has emitted. */
    Object wrapResult(Object value, RequestBarrier.Request emittedBy) {
        BarrierHandler result = new BarrierHandler(value, barrier, session, emittedBy, origin);
        result.isLazyBatchResult = origin == Origin.APPLICATION_LAZY && isLazyBatch();
        return result.proxy(INTERFACES);
    }

    /**
     * Returns whether this result must be read without waiting for demand. r2dbc-postgresql 1.1 sends the next binding
     * outside the {@link RequestQueue}, so it can overtake a statement that the subscriber runs for the previous
     * result. Its unread reply would then block the reply for which the subscriber is waiting.
     */
    boolean mustReadAhead() {
        return isLazyBatchResult;
    }

    /** Returns whether the target's publishers emit {@link Result} objects, as opposed to the user's mapped values. */
    boolean emitsResults() {
        return target instanceof Statement || target instanceof Batch;
    }

    /**
     * Returns whether the target is a statement with several bindings on r2dbc-postgresql, which stops at the first
     * unconsumed result. In version 1.1, a cancellation would clear a binding that is being sent, and so abort the
     * transaction.
     */
    boolean isLazyBatch() {
        return isBatch && target instanceof Statement && !session.pool().isMySql();
    }

    /**
     * Cancels a request, and ends it once the driver can send no more. r2dbc-mariadb 1.4 sends each binding from its
     * event loop, possibly during the cancellation. The reply to {@code SELECT 1} proves that it has stopped. A lazy
     * batch is not cancelled, because it stops by itself at the first unconsumed result.
     */
    void cancel(RequestBarrier.Request request, Runnable cancelUpstream) {
        if (isLazyBatch()) {
            request.end();
            return;
        }
        cancelUpstream.run();
        if (isBatch) {
            session.send(Sql.of("SELECT 1")).subscribe(null, failed -> request.end(), request::end);
        } else {
            request.end();
        }
    }
}
