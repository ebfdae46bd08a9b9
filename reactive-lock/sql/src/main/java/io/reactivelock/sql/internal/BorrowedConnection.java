package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import java.time.Duration;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/** A connection from a {@link ConnectionLender}, which one subscription uses sequentially. */
public final class BorrowedConnection {
    /** The time for a cancelled statement to finish by itself. Most do, and an interrupt needs a new connection. */
    private static final Duration BEFORE_INTERRUPT = Duration.ofMillis(50);

    private final Connection connection;
    private final ReplyTimeouts timeouts;
    private final Sinks.Empty<Void> cancellation = Sinks.unsafe().empty();
    private volatile boolean cancelled;
    private volatile boolean unusable;

    BorrowedConnection(Connection connection, ReplyTimeouts timeouts) {
        this.connection = connection;
        this.timeouts = timeouts;
    }

    public Connection connection() {
        return connection;
    }

    /** Makes the lender close the connection, so that the pool replaces it. (G10) */
    public void markUnusable() {
        unusable = true;
    }

    public boolean isUnusable() {
        return unusable;
    }

    public boolean isCancelled() {
        return cancelled;
    }

    /** Returns the statements, or a {@link ForeignTransactionException} if a transaction is open at this moment. */
    public <T> Mono<T> unlessInTransaction(Mono<T> statements) {
        return connection.isAutoCommit() ? statements : Mono.error(foreignTransaction());
    }

    /**
     * Runs an auto-commit statement. The mode is checked afterwards too, because the driver only learns of a foreign
     * transaction from the server's reply.
     */
    public <T> Mono<T> inAutoCommit(Mono<T> statement) {
        return unlessInTransaction(statement)
                .materialize()
                .map(reply -> connection.isAutoCommit() ? reply : Signal.<T>error(foreignTransaction()))
                .dematerialize();
    }

    private ForeignTransactionException foreignTransaction() {
        markUnusable();
        return new ForeignTransactionException();
    }

    /** Cancels the work and signals an error when the borrower cancels. */
    public <T> Mono<T> unlessCancelled(Mono<T> work) {
        return Mono.firstWithSignal(cancellation.asMono().then(Mono.<T>empty()), work);
    }

    /**
     * Forwards a cancel to the server. Otherwise the statement would stay in a lock's queue, ahead of other waiters. A
     * cancel request names the session, not the statement. The result therefore waits for all cancel requests, so that
     * none hits the next statement on this connection. A request can overtake its statement, so it is repeated. (T4)
     *
     * @param statements terminates when the connection has replied, even if its statement was cancelled
     * @param cancelRequest completes when the server has interrupted the session of the given connection
     */
    public <T> Mono<T> interruptible(Mono<T> statements, Function<Connection, Mono<Void>> cancelRequest) {
        return Mono.defer(() -> {
            Sinks.Empty<Void> answered = Sinks.empty();
            Mono<Void> interrupts = cancellation
                    .asMono()
                    .takeUntilOther(answered.asMono())
                    .onErrorResume(
                            e -> interrupt(cancelRequest, answered.asMono()).then(Mono.error(e)));
            return Mono.zip(
                            interrupts.materialize(),
                            statements.materialize().doOnNext(signal -> answered.tryEmitEmpty()),
                            BorrowedConnection::<T>unlessInterrupted)
                    .dematerialize();
        });
    }

    private static <T> Signal<T> unlessInterrupted(Signal<Void> interrupts, Signal<T> statements) {
        Throwable cancel = interrupts.getThrowable();
        return cancel == null ? statements : Signal.error(cancel);
    }

    private Mono<Void> interrupt(Function<Connection, Mono<Void>> cancelRequest, Mono<Void> answered) {
        return Flux.interval(BEFORE_INTERRUPT)
                .onBackpressureDrop()
                .takeUntilOther(answered)
                .concatMap(tick -> timeouts.limit(cancelRequest.apply(connection))
                        .doOnError(e -> markUnusable()) // the interrupt may still arrive
                        .onErrorComplete())
                .then();
    }

    void cancel() {
        cancelled = true;
        cancellation.tryEmitError(new Cancelled());
    }

    void giveBack(Context context, Runnable then) {
        if (unusable) {
            PooledConnections.discard(connection, timeouts).subscribe(null, null, then, context);
        } else {
            PooledConnections.close(connection, timeouts, context, then);
        }
    }

    /** The signal that the borrower has cancelled. It never reaches a subscriber. */
    static final class Cancelled extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Cancelled() {
            super("cancelled", null, false, false);
        }
    }
}
