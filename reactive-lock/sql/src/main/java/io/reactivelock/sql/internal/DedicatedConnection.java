package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.shared.internal.Futures;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A connection that a lock backend keeps for itself, so that calls such as renewal batches need not wait for the
 * application's pool. Each {@link BackendConnections} owns one, and the MySQL backend has several of those.
 * Thread-safe. (B8)
 *
 * <p>The connection opens on first use, and again after it has become unusable. Concurrent callers share one connection
 * attempt.
 */
public final class DedicatedConnection {
    private static final CompletableFuture<Connection> CLOSED =
            CompletableFuture.failedFuture(new RejectedExecutionException("the backend is closed"));

    private final ConnectionFactory factory;
    private final ReplyTimeouts timeouts;
    private final Predicate<Throwable> isUnusable;
    private final Function<Connection, Mono<Void>> interrupt;

    /**
     * Prevents pipelining. After the interrupt of one statement, the server would still run the next one from its
     * receive buffer, although the client has abandoned it. (G12)
     */
    private final SerialQueue statements = new SerialQueue();

    private final AtomicReference<@Nullable CompletableFuture<Connection>> current = new AtomicReference<>();

    /**
     * Creates an instance without opening the connection.
     *
     * @param isUnusable returns whether the error of a statement, or its timeout, requires a new connection
     * @param interrupt tries to stop the statement that the server may still be running for a closed connection
     */
    public DedicatedConnection(
            ConnectionFactory factory,
            ReplyTimeouts timeouts,
            Predicate<Throwable> isUnusable,
            Function<Connection, Mono<Void>> interrupt) {
        this.interrupt = interrupt;
        this.factory = factory;
        this.timeouts = timeouts;
        this.isUnusable = isUnusable;
    }

    /**
     * Emits the connection, after opening it or replacing a closed one if necessary, or fails with a
     * {@link NoConnectionException}.
     */
    public Mono<Connection> get() {
        Mono<Connection> opened = Futures.observe(this::currentOrOpen);
        Mono<Connection> valid = opened.flatMap(connection -> Mono.from(connection.validate(ValidationDepth.LOCAL))
                .flatMap(open ->
                        open ? Mono.just(connection) : discard(connection).then(opened)));
        return timeouts.limit(valid)
                .onErrorMap(e -> new NoConnectionException(e instanceof TimeoutException ? null : e));
    }

    /**
     * Queues a statement on a connection from {@link #get}. Its timeout starts when it leaves the queue. Cancelling
     * does not stop the statement, even while it is queued. An error that makes the connection unusable closes it, and
     * statements queued for it do not move to its replacement.
     */
    public <T> Mono<T> send(Connection connection, Mono<T> statement) {
        Mono<T> answered = timeouts.limit(statement)
                .doOnError(TimeoutException.class, timeout -> PooledConnections.reset(connection))
                .onErrorResume(isUnusable, e -> discard(connection).then(interruptIfTimedOut(connection, e)));
        return Futures.observe(statements.enqueue(answered)::toFuture);
    }

    private <T> Mono<T> interruptIfTimedOut(Connection closed, Throwable error) {
        if (error instanceof TimeoutException) {
            interrupt.apply(closed).subscribe();
        }
        return Mono.error(error);
    }

    /**
     * Returns the current connection attempt, and starts a new one if there is none or the last one failed. After
     * {@link #close}, it returns a failed attempt instead.
     */
    private CompletableFuture<Connection> currentOrOpen() {
        while (true) {
            CompletableFuture<Connection> existing = current.get();
            if (existing == CLOSED || (existing != null && !existing.isCompletedExceptionally())) {
                return existing;
            }
            CompletableFuture<Connection> attempt = new CompletableFuture<>();
            if (current.compareAndSet(existing, attempt)) {
                open(attempt);
                return attempt;
            }
        }
    }

    /**
     * Connects with a timeout. During a failover, a server can accept the connection and then stay silent, which would
     * block all renewals.
     */
    private void open(CompletableFuture<Connection> attempt) {
        timeouts.limit(Futures.observe(() -> attempt)).subscribe(null, attempt::completeExceptionally);
        Mono.<Connection>defer(() -> Mono.fromDirect(factory.create()))
                .subscribe(
                        opened -> {
                            MySqlDrivers.repairQueue(opened);
                            if (!attempt.complete(opened)) {
                                PooledConnections.retire(opened, timeouts).subscribe();
                            }
                        },
                        attempt::completeExceptionally);
    }

    /** Closes an unusable connection. If it was still the current one, the next {@link #get} opens a new one. */
    private Mono<Void> discard(Connection connection) {
        return Mono.defer(() -> {
            CompletableFuture<Connection> existing = current.get();
            if (existing != null && existing.state() == Future.State.SUCCESS && existing.resultNow() == connection) {
                current.compareAndSet(existing, null);
            }
            return PooledConnections.discard(connection, timeouts);
        });
    }

    /** Closes the connection, even if it is still opening. Later calls fail. */
    public Mono<Void> close() {
        return Mono.defer(() -> {
            CompletableFuture<Connection> last = current.getAndSet(CLOSED);
            return last == null || last == CLOSED
                    ? Mono.empty()
                    : Futures.observe(() -> last)
                            .onErrorComplete()
                            .flatMap(open -> PooledConnections.retire(open, timeouts));
        });
    }
}
