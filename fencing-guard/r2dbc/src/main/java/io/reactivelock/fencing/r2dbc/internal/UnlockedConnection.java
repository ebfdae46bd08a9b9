package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcNonTransientResourceException;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * Keeps a cancelled transaction of a caller without a lock from returning to r2dbc-pool while it is open. Later
 * auto-commit writes would join that transaction, and be lost when the guard discards it. Thread-safe. (G7)
 *
 * <p>r2dbc-pool 1.0 takes a connection back without a rollback when its request is cancelled, which Spring does during
 * {@code BEGIN} (spring-framework#36344). Its close does roll back, but drivers skip that rollback until {@code BEGIN}
 * has its reply. This class sends nothing unless a call is cancelled, and statements go straight to the driver.
 *
 * <pre>
 * state                     the request is cancelled     the connection is closed
 * ------------------------  ---------------------------  ---------------------------
 * IDLE                      the pool takes it back       the pool's close
 * OPEN                      rolled back and released     the pool's close
 * BEGINNING                 the same, after BEGIN ends   as for a cancelled request
 * COMMITTING, ROLLING_BACK  rolled back and released     as for a cancelled request
 * </pre>
 */
final class UnlockedConnection implements InvocationHandler {

    /** A cancelled commit or rollback stays in its state, because the driver may not have sent it. */
    private enum State {
        IDLE,
        BEGINNING,
        OPEN,
        COMMITTING,
        ROLLING_BACK
    }

    /** Set once a lock has joined the open transaction. All later calls then pass through it. */
    volatile @Nullable FencedR2dbcConnection fenced;

    private volatile Connection delegate;
    private final Supplier<CallRunner<Connection>> runner;
    private volatile State state = State.IDLE;

    /** The latest begin. It cannot be cancelled, because a driver may need several statements for it. */
    private volatile Mono<Void> begin = Mono.empty();

    /** Completes when the connection is back in its pool. It is null while the borrower may use the connection. */
    private volatile @Nullable Mono<Void> release;

    /** Whether a savepoint or manual-commit mode has begun a transaction, which the pool's close would not roll back. */
    private volatile boolean isImplicit;

    private volatile boolean hasStatements;

    /** The thread that is signalling the success of a begin. */
    private volatile @Nullable Thread completingThread;

    // Guarded by this
    private boolean isTakenBack;
    private Sinks.@Nullable Empty<Void> awaitedClose;

    UnlockedConnection(Connection delegate, Supplier<CallRunner<Connection>> runner) {
        this.delegate = delegate;
        this.runner = runner;
    }

    /** Returns the instance behind any number of wrappers, or null if there is none. */
    static @Nullable UnlockedConnection behind(Connection connection) {
        if (BarrierHandler.handlerOf(connection) instanceof UnlockedConnection own) {
            return own;
        }
        return connection instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof Connection inner
                ? behind(inner)
                : null;
    }

    Object source() {
        return runner.get().source();
    }

    /** Returns the fenced form of this connection. The first call creates it with these leases. */
    synchronized FencedR2dbcConnection fence(FencedLeases.Chain<Connection> leases, boolean isReadOnly) {
        FencedR2dbcConnection known = fenced;
        if (known == null) {
            if (release != null) {
                throw released();
            }
            known = new FencedR2dbcConnection(delegate, leases, null);
            known.controller.adopt(state != State.IDLE, hasStatements, isReadOnly);
            fenced = known;
            delegate = FencedConnectionHandler.of(known);
        }
        return known;
    }

    /** Returns the borrower's connection. It unwraps to the same object as the pool's connection does. */
    Connection proxy() {
        return (Connection) BarrierHandler.INTERFACES.get(delegate.getClass()).proxy(delegate, this);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
        try {
            return switch (method.getName()) {
                case "equals" -> proxy == arguments[0];
                case "beginTransaction" -> begin(trackCompletion(request(method, arguments)));
                case "commitTransaction" -> commit(request(method, arguments));
                case "rollbackTransaction" -> Mono.defer(this::rollBack);
                case "close" -> Mono.defer(this::close);
                case "isAutoCommit" -> release != null || delegate.isAutoCommit();
                case "createSavepoint" -> beginImplicitly(request(method, arguments));
                case "setAutoCommit" ->
                    Boolean.TRUE.equals(arguments[0])
                            ? request(method, arguments)
                            : beginImplicitly(request(method, arguments));
                case "createStatement", "createBatch" -> {
                    hasStatements = true;
                    yield invokeUnlessReleased(method, arguments);
                }
                default -> method.invoke(delegate, arguments);
            };
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private Object invokeUnlessReleased(Method method, @Nullable Object[] arguments)
            throws ReflectiveOperationException {
        if (release != null) {
            throw released();
        }
        return method.invoke(delegate, arguments);
    }

    private Mono<Void> request(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        return Mono.from((Publisher<?>) invokeUnlessReleased(method, arguments)).then();
    }

    private static RuntimeException released() {
        return new R2dbcNonTransientResourceException(
                "The connection has returned to its pool, because it was closed or its request was cancelled, and"
                        + " any open transaction was rolled back. An operator such as next() also cancels the request, so pass"
                        + " Mono.from(factory.create()) directly to usingWhen");
    }

    private Mono<Void> begin(Mono<Void> request) {
        return Mono.defer(() -> {
            synchronized (this) {
                if (isTakenBack) {
                    release = Mono.empty(); // the borrower's cleanup must not reach the next borrower's transaction
                }
                if (release != null) {
                    return Mono.error(released());
                }
                begin = request.doOnTerminate(() -> move(State.BEGINNING, State.OPEN))
                        .cache();
                state = State.BEGINNING;
                return begin;
            }
        });
    }

    private Mono<Void> trackCompletion(Mono<Void> request) {
        return request.doOnSuccess(begun -> completingThread = Thread.currentThread())
                .doAfterTerminate(() -> completingThread = null);
    }

    private Mono<Void> beginImplicitly(Mono<Void> request) {
        return Mono.defer(() -> state == State.IDLE ? begin(request).doFirst(() -> isImplicit = true) : request);
    }

    private Mono<Void> commit(Mono<Void> request) {
        return Mono.defer(() -> {
            synchronized (this) {
                return release != null ? Mono.error(released()) : end(State.COMMITTING, request);
            }
        });
    }

    private synchronized Mono<Void> rollBack() {
        if (release != null) {
            return release;
        }
        if (state != State.BEGINNING) {
            return end(State.ROLLING_BACK, driverRollback());
        }
        return runner.get()
                .timeouts()
                .limit(begin.onErrorComplete())
                .onErrorResume(timeout -> close())
                .then(Mono.defer(this::rollBack));
    }

    private Mono<Void> driverRollback() {
        return Mono.defer(() -> Mono.from(delegate.rollbackTransaction()));
    }

    private Mono<Void> end(State ending, Mono<Void> request) {
        if (state != State.BEGINNING) {
            state = ending;
        }
        return request.doOnTerminate(() -> move(ending, State.IDLE));
    }

    private synchronized void move(State from, State to) {
        if (state == from) {
            state = to;
        }
    }

    private synchronized Mono<Void> close() {
        if (awaitedClose != null) {
            awaitedClose.tryEmitEmpty();
        }
        if (release == null) {
            boolean isSettled = state == State.IDLE || (state == State.OPEN && !isImplicit);
            release = (isSettled ? Mono.defer(() -> Mono.from(delegate.close())) : rollBackAndRelease()).cache();
        }
        return release;
    }

    /**
     * Handles a cancellation of the request that has emitted this connection. An operator such as {@code next()} cancels
     * while it receives the begun transaction. Its subscriber may still use the connection, so it has the reply
     * timeout to close it.
     *
     * @param cancelRequest passes the cancellation on to the pool
     */
    synchronized Mono<Void> afterCancel(Runnable cancelRequest) {
        if (release != null) {
            return Mono.empty();
        }
        if (completingThread == Thread.currentThread() && awaitedClose == null) {
            awaitedClose = Sinks.empty();
            return runner.get().timeouts().limit(awaitedClose.asMono()).onErrorResume(timeout -> {
                Loggers.getLogger(UnlockedConnection.class)
                        .warn("A connection was not closed after its request was cancelled, so any open transaction is"
                                + " rolled back");
                return afterCancel(cancelRequest);
            });
        }
        if (state == State.IDLE && fenced == null) {
            isTakenBack = true;
            return Mono.fromRunnable(cancelRequest);
        }
        release = rollBackAndRelease().cache();
        return release;
    }

    /** Discards the connection if the rollback fails, or takes longer than the reply timeout. It never fails. */
    private Mono<Void> rollBackAndRelease() {
        FencedR2dbcConnection known = fenced;
        if (known != null) {
            return known.closeAfterCancel();
        }
        CallRunner<Connection> calls = runner.get();
        return calls.timeouts()
                .limit(begin.onErrorComplete().then(driverRollback()))
                .thenReturn(false)
                .onErrorResume(error -> {
                    Loggers.getLogger(UnlockedConnection.class)
                            .warn("Could not roll back a cancelled transaction, so its connection is discarded", error);
                    return (state == State.COMMITTING ? Mono.empty() : calls.stopStatement(delegate)).thenReturn(true);
                })
                .flatMap(mustDiscard -> Mono.create(sink -> PooledConnections.release(
                        delegate, mustDiscard, calls.timeouts(), Context.of(sink.contextView()), sink::success)));
    }
}
