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
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A connection, statement, batch or result in a user's work. Each of their publishers passes the gate when it is
 * subscribed. Results need that too: r2dbc-postgresql sends a bound statement only when its result is read.
 */
final class R2dbcHandle extends Handle {
    private static final Set<String> ENDINGS =
            Set.of("beginTransaction", "commitTransaction", "rollbackTransaction", "setAutoCommit");

    static final ClassValue<HandleType> INTERFACES =
            interfaces(type -> type.getName().equals("io.r2dbc.postgresql.api.CopyInBuilder")
                    || Stream.of(Connection.class, Statement.class, Batch.class, Result.class, Wrapped.class)
                            .anyMatch(role -> role.isAssignableFrom(type)));

    private final SqlSession<?> session;

    /** The execution that has emitted this result. */
    private final RequestBarrier.@Nullable Request execution;

    /** Whether this statement has several sets of parameters. */
    private volatile boolean isSeries;

    /** Whether this is the result of one among several bindings of an application, which its reader sends. */
    private volatile boolean isResultOfSeries;

    private final Origin origin;

    /** The sender of a request, and what a late reader of its results could do. */
    enum Origin {
        /** A work of the guard, or the guard itself. Every reader needs the gate. */
        WORK,

        /** An application, whose statement is sent before it has a result. A late reader sends nothing. */
        APPLICATION,

        /** An application, whose statement the driver sends only when its result is read. */
        APPLICATION_WHEN_READ
    }

    private R2dbcHandle(
            Object target,
            RequestBarrier gate,
            SqlSession<?> session,
            RequestBarrier.@Nullable Request execution,
            Origin origin) {
        super(target, gate);
        this.session = session;
        this.execution = execution;
        this.origin = origin;
    }

    static Connection of(R2dbcSession session, RequestBarrier gate) {
        return (Connection) new R2dbcHandle(session.connection(), gate, session, null, Origin.WORK).proxy(INTERFACES);
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        String name = method.getName();
        Object receiver = target;
        if ((name.equals("createStatement") || name.equals("add"))
                && arguments != null
                && arguments[0] instanceof String sql) {
            gate.inspect(sql);
        }
        if (target instanceof Connection lent) {
            if (name.equals("close")) {
                return Mono.empty(); // the guard closes the connection after the transaction
            }
            if (ENDINGS.contains(name)) {
                return Mono.error(() -> gate.reject(name));
            }
            receiver = receiver(lent, method, gate);
        } else if (name.equals("add")) {
            isSeries = true;
        } else if (name.equals("flatMap") && arguments != null && arguments[0] instanceof Function<?, ?> reader) {
            arguments[0] = noticingErrors(reader);
        }
        Object value = method.invoke(receiver, arguments);
        if (value == null || value == target || name.equals("getNotifications")) {
            return value;
        }
        if (value instanceof Publisher<?> request) {
            return like(request, new GatedRequest(request, this));
        }
        Object lent = new R2dbcHandle(value, gate, session, execution, origin).proxy(INTERFACES);
        return fits(lent, method, arguments) ? lent : value;
    }

    /** A reader of segments gets an error as a value. On MySQL, that error can have ended an application's transaction. */
    @SuppressWarnings("unchecked") // Result.flatMap declares this type
    private Object noticingErrors(Function<?, ?> reader) {
        if (origin == Origin.WORK
                || !(session instanceof R2dbcSession own && own.pool().isMySql())) {
            return reader;
        }
        Function<Result.Segment, ?> translateUserError = (Function<Result.Segment, ?>) reader;
        return (Function<Result.Segment, Object>) segment -> {
            if (segment instanceof Result.Message message) {
                gate.failed(message.exception()).onErrorComplete().subscribe();
            }
            return translateUserError.apply(segment);
        };
    }

    /** Returns a request of a driver's object that passes the gate of an application's transaction. */
    static Flux<Object> gated(
            Object owner,
            Publisher<?> request,
            RequestBarrier gate,
            SqlSession<?> session,
            Origin origin,
            boolean isSeries) {
        R2dbcHandle handle = new R2dbcHandle(owner, gate, session, null, origin);
        handle.isSeries = isSeries;
        return new GatedRequest(request, handle);
    }

    /** A pool's wrapper throws after its return, but a late statement must reach the gate and its warning. */
    static Connection receiver(Connection lent, Method method, RequestBarrier gate) {
        return gate.isRevoked() && method.getDeclaringClass() == Connection.class ? PooledConnections.unwrap(lent) : lent;
    }

    /** Keeps the type of a publisher, because the interfaces of a driver declare Mono or Flux. */
    static Publisher<Object> like(Publisher<?> original, Flux<Object> replacement) {
        return original instanceof Mono ? Mono.fromDirect(replacement) : replacement;
    }

    /** Tells whether a proxy can be the result of a call. {@code unwrap} can ask for a class. */
    static boolean fits(@Nullable Object proxy, Method method, @Nullable Object[] arguments) {
        return !method.getName().equals("unwrap")
                || arguments == null
                || !(arguments[0] instanceof Class<?> type)
                || type.isInstance(proxy);
    }

    Mono<Throwable> explain(Throwable error) {
        return gate.failed(error);
    }

    /** Admits a request, or returns null for the late reader of a result, who needs no admission. */
    RequestBarrier.@Nullable Request admit() {
        return origin == Origin.APPLICATION && target instanceof Result ? gate.admitIfOpen() : gate.admit(execution);
    }

    /** Tells whether a request may get ahead of its subscriber. Its end would refuse results that still must send. */
    boolean mayReadAhead() {
        return origin == Origin.APPLICATION || (origin == Origin.APPLICATION_WHEN_READ && !emitsResults());
    }

    /** Returns the stand-in for a result that this statement has emitted. */
    Object result(Object value, RequestBarrier.Request emittedBy) {
        R2dbcHandle result = new R2dbcHandle(value, gate, session, emittedBy, origin);
        result.isResultOfSeries = origin == Origin.APPLICATION_WHEN_READ && sendsOnlyWhenRead();
        return result.proxy(INTERFACES);
    }

    /**
     * Tells whether a reader of this result must not wait for demand. r2dbc-postgresql sends the next binding without a
     * turn, so that binding can overtake a statement for the previous count. Its reply would then block the reply to
     * that statement, for which its reader waits.
     */
    boolean mustReadAhead() {
        return isResultOfSeries;
    }

    /** Tells whether this object's publishers emit results. The values of a result belong to the user. */
    boolean emitsResults() {
        return target instanceof Statement || target instanceof Batch;
    }

    /**
     * Tells whether this is a series of bindings on r2dbc-postgresql, which stops at its first unread result. A cancel
     * would empty a binding that is being sent, and so abort the transaction.
     */
    boolean sendsOnlyWhenRead() {
        return isSeries
                && target instanceof Statement
                && session instanceof R2dbcSession own
                && !own.pool().isMySql();
    }

    /**
     * Cancels a request and ends it. r2dbc-mariadb sends each set of parameters from its own thread, possibly during the
     * cancel. A further reply comes from the same thread, and so proves that it has stopped.
     */
    void cancel(RequestBarrier.Request request, Runnable ofDriver) {
        if (sendsOnlyWhenRead()) {
            request.end();
            return;
        }
        ofDriver.run();
        if (isSeries) {
            session.send(Sql.of("SELECT 1")).subscribe(null, failed -> request.end(), request::end);
        } else {
            request.end();
        }
    }
}
