package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.sql.internal.drivers.LostPackets;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * Sends a lock backend's calls on the application's pool or on one dedicated connection, and translates their errors.
 * A call that has been sent runs to its end, even after a cancel. Thread-safe.
 *
 * <p>Renewals use the dedicated connection because they must not wait for an exhausted pool.
 */
public abstract class BackendConnections {
    private static final Logger LOG = Loggers.getLogger(BackendConnections.class);

    /** The longest delay for the reset of a silent connection, whose abandoned request can arrive meanwhile. (A14) */
    private static final Duration TO_EXAMINE = Duration.ofMillis(200);

    private final ReplyTimeouts timeouts;
    private final ReplyTimeouts interrupts = new ReplyTimeouts(ConnectionTemplate.INTERRUPT_TIMEOUT);
    private final R2dbcConnectionTemplate lender;
    private final R2dbcConnectionTemplate bypass;
    private final DedicatedConnection dedicated;
    private final SerialQueue turns = new SerialQueue();
    private final IdleConnectionValidator doubts = new IdleConnectionValidator(this::test);

    @SuppressWarnings("this-escape") // the dedicated connection calls back only after its first statement
    protected BackendConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        this.timeouts = new ReplyTimeouts(replyTimeout);
        this.lender = new R2dbcConnectionTemplate(pool, timeouts, timeouts);
        this.bypass = new R2dbcConnectionTemplate(PooledConnections.beside(direct), interrupts, timeouts);
        this.dedicated = new DedicatedConnection(direct, timeouts, this::isUnusable, this::interruptInTurn);
    }

    /** Converts any failure of a call to the backend's exception. */
    protected abstract Throwable translate(String what, Throwable error);

    /** Tells whether the error of a statement, or its timeout, requires a new connection. */
    protected abstract boolean isUnusable(Throwable error);

    /** Tells whether the driver or the server reports the end of the connection. */
    protected abstract boolean isLost(Throwable error);

    /** Ends the statement of a closed connection on the server. (G12) */
    protected abstract Mono<Void> interrupt(Connection closed);

    public final Duration replyTimeout() {
        return timeouts.length();
    }

    /** Repeats a call whose connection has died, as an idle one can without notice. All calls are idempotent. (A13) */
    public final <T> Mono<List<T>> onPool(BackendCall<T> call) {
        Mono<List<T>> attempt =
                lender.lendWithDeadline(borrowed -> on(borrowed, call), this::examine, this::interruptInTurn);
        return translated(call.what(), attempt.onErrorResume(this::isLost, lost -> again(attempt, lost)));
    }

    /**
     * Tests the idle connections only if packets of the silent one were lost. A paused or busy server misses the
     * deadline too, and the tests would then empty the application's pool. (G14)
     */
    private Mono<Void> examine(Connection silent) {
        return Mono.justOrEmpty(PooledConnections.socket(silent))
                .filterWhen(wire -> LostPackets.read(List.of(wire)).map(lost -> lost.unanswered(wire) > 0))
                .doOnNext(wire -> doubts.start())
                .then()
                .timeout(TO_EXAMINE)
                .doOnError(e -> LOG.debug("Could not read the state of a socket", e))
                .onErrorComplete();
    }

    private Mono<Void> test(Runnable hasBorrowed) {
        return lender.lendWithDeadline(
                borrowed -> Flux.defer(() -> borrowed.connection()
                                .createStatement("SELECT 1")
                                .execute())
                        .concatMap(Result::getRowsUpdated)
                        .then()
                        .doFirst(hasBorrowed)
                        .doOnError(e -> borrowed.markUnusable()),
                silent -> Mono.empty());
    }

    /** A refusal of the repeat says nothing about the first request, so each failure is an unknown outcome. (A4) */
    private <T> Mono<T> again(Mono<T> attempt, Throwable lost) {
        return attempt.retryWhen(Retry.max(ConnectionTemplate.MOST_DEAD).filter(this::isLost))
                .timeout(replyTimeout())
                .onErrorMap(refusal -> {
                    IOException unknown = new IOException(lost.getMessage(), lost);
                    unknown.addSuppressed(refusal);
                    return unknown;
                });
    }

    private <T> Mono<List<T>> on(BorrowedConnection borrowed, BackendCall<T> call) {
        return call.on(borrowed).onErrorResume(e -> {
            if (isUnusable(e)) {
                borrowed.markUnusable();
            }
            // A client that has cancelled already treats the outcome as unknown.
            return borrowed.isCancelled() ? Mono.empty() : Mono.error(e);
        });
    }

    /**
     * Ends when the interrupt has had its time. The closed connection keeps its place in the pool until then, so calls
     * cannot abandon sessions faster than a slow server ends them.
     */
    private Mono<Void> interruptInTurn(Connection closed) {
        return turns.enqueue(ConnectionTemplate.startInterrupt(Mono.defer(() -> interrupt(closed))));
    }

    /** Sends a call on a new connection, because all others may be blocked. */
    protected final Mono<Void> beside(BackendCall<?> call) {
        return interrupts
                .limit(bypass.lendWithDeadline(
                        borrowed -> call.on(borrowed.connection()).onErrorComplete(e -> borrowed.isCancelled()),
                        silent -> Mono.empty()))
                .then();
    }

    public final <T> Mono<List<T>> onDedicated(BackendCall<T> call) {
        return translated(
                call.what(), dedicated.get().flatMap(connection -> dedicated.send(connection, call.on(connection))));
    }

    /** Sends a call that belongs to one session from {@link #dedicated()}, such as a listener's. */
    public final <T> Mono<List<T>> onDedicated(Connection connection, BackendCall<T> call) {
        return translated(call.what(), dedicated.send(connection, call.on(connection)));
    }

    public final Mono<Connection> dedicated() {
        return translated(BackendCall.NO_LOCK, dedicated.get());
    }

    /** Closes the dedicated connection. */
    public final Mono<Void> close() {
        return dedicated.close();
    }

    private <T> Mono<T> translated(String what, Mono<T> call) {
        return call.onErrorMap(e -> translate(what, e));
    }
}
