package io.reactivelock.sql.internal;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.util.Logger;
import reactor.util.Loggers;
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
public class ConnectionTemplate<B extends Borrowed> {
    /** The texts with which r2dbc-pool, or a driver in its validation query, reports a connection that died while idle. */
    private static final Pattern DEAD = Pattern.compile("validation failed|[Cc]onnection is close");

    /** More than most pools have connections. Each failed request removes at least one dead connection. */
    static final int MOST_DEAD = 64;

    /** The time for the interrupt of an abandoned statement, before its connection makes room for another. */
    private static final Duration INTERRUPT = Duration.ofMillis(500);

    /** The time for the whole interrupt. It needs a new connection, which can take longer than a short reply timeout. */
    public static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOG = Loggers.getLogger(ConnectionTemplate.class);

    private final Mono<B> request;
    private final ReplyTimeouts connecting;

    /**
     * @param request borrows one connection for each subscription
     * @param connecting limits the wait for a connection, which then fails with a {@link NoConnectionException}
     */
    public ConnectionTemplate(Mono<B> request, ReplyTimeouts connecting) {
        this.request = request;
        this.connecting = connecting;
    }

    /** Marks a borrower whose writes no pool may check against the leases of its Context, such as the library itself. */
    public static Context exempt(Context context) {
        return context.put(ConnectionTemplate.class, true);
    }

    public static boolean isExempt(ContextView context) {
        return context.hasKey(ConnectionTemplate.class);
    }

    /**
     * Starts the interrupt of a statement that its client has given up, and waits briefly. The server does not notice a
     * closed socket while a statement waits for a lock, so the session would stay beside its successor. (G12)
     */
    public static Mono<Void> startInterrupt(Mono<Void> interrupt) {
        return Mono.defer(() -> interrupt
                .doOnError(e -> LOG.debug("Could not interrupt an abandoned statement", e))
                .onErrorComplete()
                .cache()
                .timeout(INTERRUPT, Mono.empty()));
    }

    private static boolean isDead(@Nullable Throwable error) {
        return error != null
                && (DEAD.matcher(String.valueOf(error.getMessage())).find() || isDead(error.getCause()));
    }

    /** Lends a connection for any length of time. The work must limit its own statements. */
    public final <T> Mono<T> withConnection(Function<B, Mono<T>> work) {
        return withConnection(work, null);
    }

    /**
     * @param abort gives the work a deadline of its own, and ends the session of work that misses it. That deadline
     *     starts with the work. If the wait counted, a long queue would end healthy sessions, and never shrink. (G15)
     */
    final <T> Mono<T> withConnection(Function<B, Mono<T>> work, @Nullable Function<B, Mono<Void>> abort) {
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
        private final @Nullable Function<B, Mono<Void>> abort;
        private final MonoSink<T> sink;
        private final Context context;
        private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

        /** The wait for the reply. The loan itself is the wait for the connection. */
        private final ReplyTimeouts.Wait reply = new ReplyTimeouts.Wait() {
            @Override
            protected void expired() {
                abortWork();
            }
        };

        private volatile @Nullable B borrowed;
        private volatile Mono<Void> aborted = Mono.empty();
        private @Nullable T value;
        private int dead;

        Loan(Function<B, Mono<T>> work, @Nullable Function<B, Mono<Void>> abort, MonoSink<T> sink) {
            this.work = work;
            this.abort = abort;
            this.sink = sink;
            this.context = Context.of(sink.contextView());
        }

        void start() {
            connecting.begin(this);
            sink.onCancel(this::cancel);
            ask();
        }

        private void ask() {
            if (state.get() == State.WAITING) {
                request.subscribe(this::granted, this::failed, this::requireGrant, exempt(context));
            }
        }

        /** After a restart of the server, a pool gives up at its second dead connection. (A13) */
        private void failed(Throwable error) {
            if (isDead(error) && dead++ < MOST_DEAD) {
                ask();
            } else {
                refused(error);
            }
        }

        private void granted(B lent) {
            borrowed = lent;
            if (!state.compareAndSet(State.WAITING, State.WORKING)) {
                lent.release(context, () -> {});
                return;
            }
            connecting.end(this);
            if (abort != null) {
                connecting.begin(reply);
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
        protected void expired() {
            refused(null);
        }

        private void abortWork() {
            B silent = borrowed;
            if (abort == null || silent == null) {
                return;
            }
            aborted = Mono.defer(() -> abort.apply(silent)).cache();
            if (end(State.WORKING)) {
                // Closing fails the pending statement, and finish() then returns the connection to its pool.
                aborted.subscribe();
                if (!silent.isCancelled()) {
                    sink.error(connecting.timeout());
                }
            }
        }

        /** Ends the deadline before the return, so that a timeout cannot close the next borrower's connection. */
        private void finish(B lent, @Nullable Throwable error) {
            if (end(State.WORKING)) {
                lent.release(context, () -> signal(lent, error));
            } else {
                lent.markUnusable();
                aborted.subscribe(null, null, () -> lent.release(context, () -> {}));
            }
        }

        private void signal(B lent, @Nullable Throwable error) {
            if (lent.isCancelled()) {
                if (error != null && !(error instanceof Borrowed.Cancelled)) {
                    // A cancellation causes such errors itself: it interrupts statements and releases the lock.
                    LOG.debug("A database call has failed after its cancellation", error);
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
            connecting.end(from == State.WAITING ? this : reply);
            return true;
        }
    }
}
