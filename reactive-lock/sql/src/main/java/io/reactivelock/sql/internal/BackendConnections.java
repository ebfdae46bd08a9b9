package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.sql.internal.drivers.LostPackets;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * Runs the calls of the PostgreSQL or MySQL lock backend, with a reply timeout. A call on the pool is retried after a
 * lost connection. Each backend has a subclass that classifies its database's errors.
 *
 * <p>Most calls borrow a connection from the application's pool. Renewal batches, notifications and urgent hand-off
 * claims use a {@link DedicatedConnection}, because they must not wait for an exhausted pool. Each instance has one;
 * MySQL uses separate instances for notifications and schema creation. A call that has been sent runs until its reply
 * or timeout even if its subscriber cancels. This class is thread-safe and does not block.
 */
public abstract class BackendConnections {
    private static final Logger LOG = Loggers.getLogger(BackendConnections.class);

    /**
     * Limits {@link #checkForPacketLoss}. The check delays the reset of the socket, and until then the abandoned
     * request can still reach the server. (A14)
     */
    private static final Duration PACKET_CHECK_TIMEOUT = Duration.ofMillis(200);

    private final String server;
    private final ReplyTimeouts timeouts;
    private final ReplyTimeouts interruptTimeouts = new ReplyTimeouts(ConnectionTemplate.INTERRUPT_TIMEOUT);
    private final R2dbcConnectionTemplate pooled;
    private final R2dbcConnectionTemplate unpooled;
    private final DedicatedConnection dedicated;
    private final SerialQueue interruptQueue = new SerialQueue();
    private final IdleConnectionValidator idleValidator = new IdleConnectionValidator(this::ping);

    /**
     * Creates an instance without opening a connection.
     *
     * @param direct opens connections outside the pool: the dedicated one, and those that interrupt a statement
     */
    @SuppressWarnings("this-escape") // the dedicated connection calls back only after its first statement
    protected BackendConnections(String server, ConnectionFactory pool, ConnectionFactory direct, Duration timeout) {
        this.server = server;
        this.timeouts = new ReplyTimeouts(timeout);
        this.pooled = new R2dbcConnectionTemplate(pool, timeouts, timeouts);
        this.unpooled = new R2dbcConnectionTemplate(PooledConnections.unpooled(direct), interruptTimeouts, timeouts);
        this.dedicated = new DedicatedConnection(direct, timeouts, this::isUnusable, this::queueInterrupt);
    }

    /** Classifies a failure to connect. No statement was sent. */
    protected abstract LockBackendException ofConnecting(String lockName, Throwable error);

    /** Classifies an error with which the driver has failed a statement. */
    protected abstract LockBackendException ofStatement(String lockName, Throwable error);

    /** Returns whether the error of a statement, or its timeout, requires a new connection. */
    protected abstract boolean isUnusable(Throwable error);

    /** Returns whether the error means that the connection was closed, so that another connection may succeed. */
    protected abstract boolean isLost(Throwable error);

    /** Returns whether the session has not found one of the backend's tables or routines. */
    protected abstract boolean lacksSchema(Throwable error);

    /** Tries to stop the statement that the server may still be running for a closed connection. (G12) */
    protected abstract Mono<Void> interrupt(Connection closed);

    public final Duration replyTimeout() {
        return timeouts.length();
    }

    /**
     * Runs a call on a pooled connection. The call is retried if the connection is lost, because an idle connection can
     * die unnoticed. That is safe because all backend calls are idempotent. (A13)
     *
     * <p>An earlier borrower may have left the session in a tenant's schema. A call that does not find the tables there
     * is repeated on the dedicated connection, which nobody else has used.
     */
    public final <T> Mono<List<T>> onPool(BackendCall<T> call) {
        Mono<List<T>> attempt = pooled.withConnection(borrowed -> runBorrowed(borrowed, call), this::abort);
        return translateErrors(call.lockName(), attempt.onErrorResume(error -> {
            if (isLost(error)) {
                return retry(attempt, error);
            }
            return lacksSchema(error) ? sendOnDedicated(call) : Mono.error(error);
        }));
    }

    /**
     * Ends a call that has timed out. Lost packets show only while the socket is open, and the interrupt comes before
     * the pool may replace the connection. The caller gets its {@code TimeoutException} without waiting for this.
     */
    private Mono<Void> abort(BorrowedConnection timedOut) {
        return checkForPacketLoss(timedOut.connection())
                .then(PooledConnections.abort(timedOut.connection(), timeouts))
                .then(queueInterrupt(timedOut.connection()));
    }

    /**
     * Starts to validate the pool's idle connections in the background if a connection that timed out has
     * unacknowledged packets. A timeout alone is not enough: on a paused or busy server, the validation would time out
     * too and empty the pool. (G14)
     */
    private Mono<Void> checkForPacketLoss(Connection timedOut) {
        return Mono.justOrEmpty(PooledConnections.socket(timedOut))
                .filterWhen(socket -> LostPackets.read(List.of(socket)).map(lost -> lost.unanswered(socket) > 0))
                .doOnNext(socket -> idleValidator.start())
                .then()
                .timeout(PACKET_CHECK_TIMEOUT)
                .doOnError(e -> LOG.debug("Could not read the state of a socket", e))
                .onErrorComplete();
    }

    /** Runs {@code SELECT 1} on a pooled connection, and discards the connection if the query fails. */
    private Mono<Void> ping(Runnable onBorrowed) {
        return pooled.withDeadline(borrowed -> Flux.defer(
                        () -> borrowed.connection().createStatement("SELECT 1").execute())
                .concatMap(Result::getRowsUpdated)
                .then()
                .doFirst(onBorrowed)
                .doOnError(e -> borrowed.markUnusable()));
    }

    /**
     * Retries a call whose connection was lost. All retries together get one reply timeout. The first request may have
     * committed, so any failure of the retry is reported as an {@code IOException}, which stands for an unknown
     * outcome. (A4)
     */
    private <T> Mono<T> retry(Mono<T> attempt, Throwable lost) {
        return attempt.retryWhen(
                        Retry.max(ConnectionTemplate.MAX_DEAD_CONNECTIONS).filter(this::isLost))
                .timeout(replyTimeout())
                .onErrorMap(retryError -> {
                    IOException unknown = new IOException(lost.getMessage(), lost);
                    unknown.addSuppressed(retryError);
                    return unknown;
                });
    }

    private <T> Mono<List<T>> runBorrowed(BorrowedConnection borrowed, BackendCall<T> call) {
        return call.on(borrowed).onErrorResume(e -> {
            if (isUnusable(e)) {
                borrowed.markUnusable();
            }
            // A client that has cancelled already treats the outcome as unknown.
            return borrowed.isCancelled() ? Mono.empty() : Mono.error(e);
        });
    }

    /**
     * Queues an {@link #interrupt}, and completes when it has ended or has run for a short time. The next one then
     * starts, so slow interrupts overlap. A closed pooled connection keeps its slot until then, which limits the rate
     * at which calls abandon sessions on a slow server.
     */
    private Mono<Void> queueInterrupt(Connection closed) {
        return interruptQueue.enqueue(ConnectionTemplate.startInterrupt(Mono.defer(() -> interrupt(closed))));
    }

    /** Runs a call such as {@code KILL} on a new connection, because all existing connections may be blocked. */
    protected final Mono<Void> onNewConnection(BackendCall<?> call) {
        return interruptTimeouts
                .limit(unpooled.withDeadline(
                        borrowed -> call.on(borrowed.connection()).onErrorComplete(e -> borrowed.isCancelled())))
                .then();
    }

    /** Runs a call on the dedicated connection, which is opened if necessary. The call is not retried. */
    public final <T> Mono<List<T>> onDedicated(BackendCall<T> call) {
        return translateErrors(call.lockName(), sendOnDedicated(call));
    }

    private <T> Mono<List<T>> sendOnDedicated(BackendCall<T> call) {
        return dedicated.get().flatMap(connection -> dedicated.send(connection, call.on(connection)));
    }

    /** Runs a call that depends on session state, such as {@code LISTEN}, on a connection from {@link #dedicated()}. */
    public final <T> Mono<List<T>> onDedicated(Connection connection, BackendCall<T> call) {
        return translateErrors(call.lockName(), dedicated.send(connection, call.on(connection)));
    }

    /** Emits the dedicated connection, which is opened if necessary. */
    public final Mono<Connection> dedicated() {
        return translateErrors(BackendCall.NO_LOCK, dedicated.get());
    }

    /** Closes the dedicated connection permanently. Calls on the pool remain possible. */
    public final Mono<Void> close() {
        return dedicated.close();
    }

    private <T> Mono<T> translateErrors(String lockName, Mono<T> reply) {
        return reply.onErrorMap(e -> translate(lockName, e));
    }

    private LockBackendException translate(String lockName, Throwable error) {
        Throwable cause = error.getCause();
        if (error instanceof NoConnectionException && cause != null) {
            return ofConnecting(lockName, cause);
        }
        if (error instanceof NoConnectionException) {
            String message = "no connection to " + server + " within " + Texts.duration(replyTimeout())
                    + "; the pool is exhausted, or the server does not answer; enlarge the pool, or check the server";
            return new LockBackendException(lockName, Kind.TRANSIENT, message, null);
        }
        if (error instanceof TimeoutException) {
            String message = "no reply from " + server + " within " + Texts.duration(replyTimeout())
                    + "; check the server and the network";
            return new LockBackendException(lockName, Kind.UNKNOWN, message, null);
        }
        if (error instanceof ForeignTransactionException) {
            // The connection is closed without a commit, so the statement had no effect.
            return new LockBackendException(lockName, Kind.TRANSIENT, SqlLockErrors.OPEN_TRANSACTION, null);
        }
        return error instanceof LockBackendException known ? known : ofStatement(lockName, error);
    }
}
