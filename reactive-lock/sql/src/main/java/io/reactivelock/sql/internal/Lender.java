package io.reactivelock.sql.internal;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Borrows a connection, runs work on it, returns the connection, and then signals the result. Thread-safe. (G7)
 *
 * <p>{@code Mono.usingWhen} leaks a connection when a cancel races with its arrival, as does every operator that may
 * drop a value. This class therefore cancels neither the pool nor the work. A connection that arrives after a cancel or
 * a timeout goes back unused. Running work learns of a cancel from its {@link Borrowed}, and stops at a safe
 * point.
 */
public class Lender<B extends Borrowed> {
    private final Mono<B> request;
    private final ReplyTimeouts connecting;

    /**
     * @param request borrows one connection for each subscription
     * @param connecting limits the wait for a connection, which then fails with a {@link NoConnectionException}
     */
    public Lender(Mono<B> request, ReplyTimeouts connecting) {
        this.request = request.contextWrite(Lender::exempt);
        this.connecting = connecting;
    }

    /** Marks a borrower whose writes no pool may check against the leases of its Context, such as the library itself. */
    public static Context exempt(Context context) {
        return context.put(Lender.class, true);
    }

    public static boolean isExempt(ContextView context) {
        return context.hasKey(Lender.class);
    }

    /** Lends a connection for any length of time. The work must limit its own statements. */
    public final <T> Mono<T> lend(Function<B, Mono<T>> work) {
        return lend(work, null);
    }

    /**
     * @param abort makes the deadline cover the work too, and ends the session of work that misses it
     */
    final <T> Mono<T> lend(Function<B, Mono<T>> work, @Nullable Consumer<B> abort) {
        return Mono.create(sink -> new Loan<>(work, abort, sink).start());
    }

    private enum State {
        WAITING,
        WORKING,
        ENDED
    }

    /** One subscription. The event that moves the state to {@code ENDED} decides the outcome. */
    private final class Loan<T> extends ReplyTimeouts.Wait {
        private final Function<B, Mono<T>> work;
        private final @Nullable Consumer<B> abort;
        private final MonoSink<T> sink;
        private final Context context;
        private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
        private volatile @Nullable B borrowed;
        private @Nullable T value;

        Loan(Function<B, Mono<T>> work, @Nullable Consumer<B> abort, MonoSink<T> sink) {
            this.work = work;
            this.abort = abort;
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

        private void granted(B lent) {
            borrowed = lent;
            if (!state.compareAndSet(State.WAITING, State.WORKING)) {
                lent.giveBack(context, () -> {});
                return;
            }
            if (abort == null) {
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
            B lent = borrowed;
            if (lent != null) {
                lent.cancel();
            }
        }

        @Override
        void expired() {
            refused(null);
            B silent = borrowed;
            if (abort != null && silent != null && end(State.WORKING)) {
                // Closing fails the pending statement, and finish() then returns the connection to its pool.
                abort.accept(silent);
                if (!silent.isCancelled()) {
                    sink.error(connecting.timeout());
                }
            }
        }

        /** Ends the deadline before the return, so that a timeout cannot close the next borrower's connection. */
        private void finish(B lent, @Nullable Throwable error) {
            if (end(State.WORKING)) {
                lent.giveBack(context, () -> signal(lent, error));
            } else {
                lent.markUnusable();
                lent.giveBack(context, () -> {});
            }
        }

        private void signal(B lent, @Nullable Throwable error) {
            if (lent.isCancelled()) {
                if (error != null && !(error instanceof Borrowed.Cancelled)) {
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
