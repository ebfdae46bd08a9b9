package io.reactivelock.postgresql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.BorrowedConnection;
import io.reactivelock.sql.internal.ConnectionLender;
import io.reactivelock.sql.internal.DedicatedConnection;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Sends the backend's statements and translates their errors. A statement that has been sent runs to its end, even
 * after a cancel.
 *
 * <p>Renewals use the dedicated connection because they must not wait for an exhausted pool. Notifications use it
 * because PostgreSQL delivers them to a session.
 */
final class PostgresConnections {
    private final Duration replyTimeout;
    private final ConnectionLender lender;
    private final DedicatedConnection dedicated;

    PostgresConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        ReplyTimeouts timeouts = new ReplyTimeouts(replyTimeout);
        this.replyTimeout = replyTimeout;
        this.lender = new ConnectionLender(pool, timeouts, timeouts);
        this.dedicated = new DedicatedConnection(direct, timeouts, PostgresErrors::isUnusable);
    }

    Duration replyTimeout() {
        return replyTimeout;
    }

    <T> Mono<List<T>> onPool(SqlCall<T> call) {
        return translated(call.what(), lender.lendWithDeadline(borrowed -> committed(borrowed, call)));
    }

    /** A call with its own transaction can fail inside it. That error stands, because the COMMIT is already sent. */
    private static <T> Mono<List<T>> committed(BorrowedConnection borrowed, SqlCall<T> call) {
        boolean ownTransaction = SqlCall.needsTransaction(borrowed.connection());
        Mono<List<T>> rows = call.on(borrowed.connection());
        return (ownTransaction ? borrowed.unlessInTransaction(rows) : borrowed.inAutoCommit(rows)).onErrorResume(e -> {
            if (ownTransaction || PostgresErrors.isUnusable(e)) {
                borrowed.markUnusable();
            }
            // A client that has cancelled already treats the outcome as unknown.
            return borrowed.isCancelled() ? Mono.empty() : Mono.error(e);
        });
    }

    <T> Mono<List<T>> onDedicated(SqlCall<T> call) {
        return translated(
                call.what(), dedicated.get().flatMap(connection -> dedicated.send(connection, call.on(connection))));
    }

    /** Sends a statement that belongs to one session, such as LISTEN. */
    <T> Mono<List<T>> onDedicated(Connection connection, SqlCall<T> call) {
        return translated(call.what(), dedicated.send(connection, call.on(connection)));
    }

    Mono<Connection> dedicated() {
        return translated(PostgresErrors.NO_LOCK, dedicated.get());
    }

    /** Closes the dedicated connection. */
    Mono<Void> close() {
        return dedicated.close();
    }

    private <T> Mono<T> translated(String what, Mono<T> call) {
        return call.onErrorMap(e -> PostgresErrors.of(what, e, replyTimeout));
    }
}
