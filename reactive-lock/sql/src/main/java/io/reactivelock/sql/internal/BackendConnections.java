package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import reactor.core.publisher.Mono;

/**
 * Sends a lock backend's calls on the application's pool or on one dedicated connection, and translates their errors.
 * A call that has been sent runs to its end, even after a cancel. Thread-safe.
 *
 * <p>Renewals use the dedicated connection because they must not wait for an exhausted pool.
 */
public abstract class BackendConnections {
    private final Duration replyTimeout;
    private final Predicate<Throwable> isUnusable;
    private final ConnectionLender lender;
    private final DedicatedConnection dedicated;

    /**
     * @param isUnusable tells whether the error of a statement, or its timeout, requires a new connection
     */
    protected BackendConnections(
            ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout, Predicate<Throwable> isUnusable) {
        ReplyTimeouts timeouts = new ReplyTimeouts(replyTimeout);
        this.replyTimeout = replyTimeout;
        this.isUnusable = isUnusable;
        this.lender = new ConnectionLender(pool, timeouts, timeouts);
        this.dedicated = new DedicatedConnection(direct, timeouts, isUnusable);
    }

    /** Converts any failure of a call to the backend's exception. */
    protected abstract Throwable translate(String what, Throwable error);

    public final Duration replyTimeout() {
        return replyTimeout;
    }

    public final <T> Mono<List<T>> onPool(BackendCall<T> call) {
        return translated(
                call.what(),
                lender.lendWithDeadline(borrowed -> call.on(borrowed).onErrorResume(e -> {
                    if (isUnusable.test(e)) {
                        borrowed.markUnusable();
                    }
                    // A client that has cancelled already treats the outcome as unknown.
                    return borrowed.isCancelled() ? Mono.empty() : Mono.error(e);
                })));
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
