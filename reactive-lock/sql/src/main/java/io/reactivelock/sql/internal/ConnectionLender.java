package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Borrows a connection, runs work on it, returns the connection, and then signals the result. Thread-safe. (G7)
 *
 * <p>{@code Mono.usingWhen} leaks a connection when a cancel races with its arrival, as does every operator that may
 * drop a value. This class therefore cancels neither the pool nor the work. A connection that arrives after a cancel or
 * a timeout goes back unused. Running work learns of a cancel from its {@link BorrowedConnection}, and stops at a safe
 * point.
 */
public final class ConnectionLender {
    private final Mono<Connection> request;
    private final ReplyTimeouts connecting;
    private final ReplyTimeouts replies;

    /**
     * @param connecting limits the wait for a connection, which then fails with a {@link NoConnectionException}
     * @param replies limits the requests that close a connection or interrupt its statement
     */
    public ConnectionLender(ConnectionFactory pool, ReplyTimeouts connecting, ReplyTimeouts replies) {
        this.request = Mono.defer(() -> Mono.from(pool.create()));
        this.connecting = connecting;
        this.replies = replies;
    }

    /** Lends a connection for any length of time. The work must limit its own statements. */
    public <T> Mono<T> lend(Function<BorrowedConnection, Mono<T>> work) {
        return Mono.create(sink -> new Loan<>(work, false, sink).start());
    }

    /**
     * Lends a connection with one deadline for the wait and the work together. Work that misses the deadline loses its
     * connection, and the call fails with a {@code TimeoutException}.
     */
    public <T> Mono<T> lendWithDeadline(Function<BorrowedConnection, Mono<T>> work) {
        return Mono.create(sink -> new Loan<>(work, true, sink).start());
    }

    private enum State {
        WAITING,
        WORKING,
        ENDED
    }

    /** One subscription. The event that moves the state to {@code ENDED} decides the outcome. */
    private final class Loan<T> extends ReplyTimeouts.Wait {
        private final Function<BorrowedConnection, Mono<T>> work;
        private final boolean limitsWork;
        private final MonoSink<T> sink;
        private final Context context;
        private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
        private volatile @Nullable BorrowedConnection borrowed;
        private @Nullable T value;

        Loan(Function<BorrowedConnection, Mono<T>> work, boolean limitsWork, MonoSink<T> sink) {
            this.work = work;
            this.limitsWork = limitsWork;
            this.sink = sink;
            this.context = Context.of(sink.contextView());
        }

        void start() {
            connecting.begin(this);
            sink.onCancel(this::cancel);
            if (state.get() == State.WAITING) {
                request.subscribe(this::granted, this::refused, this::requireGrant, context);
            }
        }

        private void granted(Connection connection) {
            BorrowedConnection lent = new BorrowedConnection(connection, replies);
            borrowed = lent;
            if (!state.compareAndSet(State.WAITING, State.WORKING)) {
                lent.giveBack(context, () -> {});
                return;
            }
            if (!limitsWork) {
                connecting.end(this);
            }
            Mono.defer(() -> work.apply(lent))
                    .subscribe(result -> value = result, e -> finish(lent, e), () -> finish(lent, null), context);
        }

        private void refused(@Nullable Throwable cause) {
            if (end(State.WAITING)) {
                sink.error(new NoConnectionException(cause));
            }
        }

        private void requireGrant() {
            if (borrowed == null) {
                refused(new IllegalStateException("the ConnectionFactory completed without a connection"));
            }
        }

        private void cancel() {
            end(State.WAITING);
            BorrowedConnection lent = borrowed;
            if (lent != null) {
                lent.cancel();
            }
        }

        @Override
        void expired() {
            refused(null);
            BorrowedConnection silent = borrowed;
            if (limitsWork && silent != null && end(State.WORKING)) {
                // Closing fails the pending statement, and finish() then returns the connection to its pool.
                PooledConnections.abort(silent.connection(), replies).subscribe();
                if (!silent.isCancelled()) {
                    sink.error(connecting.timeout());
                }
            }
        }

        /** Ends the deadline before the return, so that a timeout cannot close the next borrower's connection. */
        private void finish(BorrowedConnection lent, @Nullable Throwable error) {
            if (end(State.WORKING)) {
                lent.giveBack(context, () -> signal(lent, error));
            } else {
                lent.markUnusable();
                lent.giveBack(context, () -> {});
            }
        }

        private void signal(BorrowedConnection lent, @Nullable Throwable error) {
            if (lent.isCancelled()) {
                if (error != null && !(error instanceof BorrowedConnection.Cancelled)) {
                    Operators.onErrorDropped(error, context);
                }
            } else if (error != null) {
                sink.error(error);
            } else {
                sink.success(value);
            }
        }

        private boolean end(State from) {
            if (!state.compareAndSet(from, State.ENDED)) {
                return false;
            }
            connecting.end(this);
            return true;
        }
    }
}
