package io.reactivelock.sql.internal;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Borrows a connection, runs work on it, releases the connection, and then signals the result. A missed deadline is
 * signalled without waiting for the release. The SQL lock backends and guards use this class for all drivers. It is
 * thread-safe, and the work starts on the thread that delivers the connection. (G7)
 *
 * <p>{@code Mono.usingWhen} leaks a connection when a cancellation races with its arrival, as does every operator that
 * may drop a value. This class therefore cancels neither the pool's request nor the work. After a cancellation or a
 * timeout, it abandons its {@link ConnectionRequest}. Running work sees a cancellation through its {@link Borrowed},
 * and stops at a safe point.
 *
 * @see <a href="https://github.com/r2dbc/r2dbc-pool/issues/198">A report of such a leak with r2dbc-pool</a>
 */
public class ConnectionTemplate<B extends Borrowed> {
    /**
     * Matches the messages with which r2dbc-pool 1.0.2, or a driver that runs its validation query, reports a
     * connection that died while idle.
     */
    private static final Pattern DEAD_CONNECTION = Pattern.compile("validation failed|[Cc]onnection is close");

    /**
     * Limits the retries after dead connections, and the repeated tests of idle ones. Each dead connection is evicted,
     * and few pools have this many.
     */
    static final int MAX_DEAD_CONNECTIONS = 64;

    /** How long {@link #startInterrupt} waits at most. An abandoned connection keeps its pool slot meanwhile. */
    private static final Duration INTERRUPT_WAIT = Duration.ofMillis(500);

    /** Limits a whole interrupt. It opens a connection, which can take longer than a short reply timeout. */
    public static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOG = Loggers.getLogger(ConnectionTemplate.class);

    private final Mono<B> acquire;
    private final ReplyTimeouts timeouts;

    /**
     * Creates a template for one source of connections.
     *
     * @param acquire borrows one connection for each subscription
     * @param timeouts limits the wait for a connection, and separately any work with a deadline. A timeout or error
     *     while borrowing becomes a {@link NoConnectionException}.
     */
    public ConnectionTemplate(Mono<B> acquire, ReplyTimeouts timeouts) {
        this.acquire = acquire;
        this.timeouts = timeouts;
    }

    /**
     * Marks a Context so that a fenced pool hands out a plain connection, even if the Context has leases. All checkouts
     * of this class are marked, because the library's own statements must not be fenced again.
     */
    public static Context exempt(Context context) {
        return context.put(ConnectionTemplate.class, true);
    }

    public static boolean isExempt(ContextView context) {
        return context.hasKey(ConnectionTemplate.class);
    }

    /**
     * Starts the interrupt of an abandoned statement, and waits briefly for it. A slow interrupt continues in the
     * background, and a failure is only logged.
     *
     * <p>Closing the connection is not enough: the server does not notice a closed socket while a statement waits for a
     * lock, so abandoned sessions would pile up. (G12)
     */
    public static Mono<Void> startInterrupt(Mono<Void> interrupt) {
        return Mono.defer(() -> interrupt
                .doOnError(e -> LOG.debug("Could not interrupt an abandoned statement", e))
                .onErrorComplete()
                .cache()
                .timeout(INTERRUPT_WAIT, Mono.empty()));
    }

    private static boolean isDeadConnection(@Nullable Throwable error) {
        return error != null
                && (DEAD_CONNECTION.matcher(String.valueOf(error.getMessage())).find()
                        || isDeadConnection(error.getCause()));
    }

    /** Runs work on a borrowed connection, without a deadline. The work must time out its own statements. */
    public final <T> Mono<T> withConnection(Function<B, Mono<T>> work) {
        return withConnection(work, null);
    }

    /**
     * Runs work on a borrowed connection, optionally with a deadline. The deadline starts with the work: if the wait
     * for the pool counted, a long queue would terminate healthy sessions and never shrink. (G15)
     *
     * @param abort closes the connection of work that misses the deadline; null for no deadline
     */
    final <T> Mono<T> withConnection(Function<B, Mono<T>> work, @Nullable Function<B, Mono<Void>> abort) {
        return Mono.create(sink -> new Checkout<>(work, abort, sink).start());
    }

    private enum State {
        WAITING,
        WORKING,
        ENDED
    }

    /** One subscription. The event that moves the state to {@code ENDED} decides the outcome. */
    private final class Checkout<T> extends ReplyTimeouts.Wait implements ConnectionRequest.Waiter<B> {
        private final Function<B, Mono<T>> work;
        private final @Nullable Function<B, Mono<Void>> abort;
        private final MonoSink<T> sink;
        private final Context context;
        private final ConnectionRequest<B> request;
        private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

        /** The timeout of the work. The checkout itself is the timeout of the wait for a connection. */
        private final ReplyTimeouts.Wait workDeadline = new ReplyTimeouts.Wait() {
            @Override
            protected void expired() {
                abortWork();
            }
        };

        private volatile @Nullable B borrowed;
        /** Completes when the abort after a missed deadline has finished. The release waits for it. */
        private volatile Mono<Void> aborted = Mono.empty();

        private @Nullable T value;
        private int deadConnections;

        Checkout(Function<B, Mono<T>> work, @Nullable Function<B, Mono<Void>> abort, MonoSink<T> sink) {
            this.work = work;
            this.abort = abort;
            this.sink = sink;
            this.context = Context.of(sink.contextView());
            this.request = new ConnectionRequest<>(this, context);
        }

        void start() {
            timeouts.begin(this);
            sink.onCancel(this::cancel);
            requestConnection();
        }

        private void requestConnection() {
            if (state.get() == State.WAITING) {
                acquire.subscribe((Subscriber<B>) request); // this overload applies Reactor's hooks
            }
        }

        /**
         * Retries if the pool has found a dead connection. After a server restart all idle connections are dead, and
         * r2dbc-pool 1.0.2 by default gives up at the second one. (A13)
         */
        @Override
        public void onAcquireError(Throwable error) {
            if (isDeadConnection(error) && deadConnections++ < MAX_DEAD_CONNECTIONS) {
                requestConnection();
            } else {
                failWithoutConnection(error);
            }
        }

        @Override
        public void onAcquired(B connection) {
            borrowed = connection;
            if (!state.compareAndSet(State.WAITING, State.WORKING)) {
                connection.release(context, () -> {});
                return;
            }
            timeouts.end(this);
            if (abort != null) {
                timeouts.begin(workDeadline);
            }
            Mono.defer(() -> work.apply(connection))
                    .subscribe(
                            result -> value = result,
                            e -> finish(connection, e),
                            () -> finish(connection, null),
                            context);
        }

        private void failWithoutConnection(@Nullable Throwable cause) {
            if (end(State.WAITING)) {
                request.abandon();
                sink.error(new NoConnectionException(cause));
            }
        }

        private void cancel() {
            if (end(State.WAITING)) {
                request.abandon();
            }
            B connection = borrowed;
            if (connection != null) {
                connection.cancel();
            }
        }

        @Override
        protected void expired() {
            failWithoutConnection(null);
        }

        private void abortWork() {
            B connection = borrowed;
            if (abort == null || connection == null) {
                return;
            }
            aborted = Mono.defer(() -> abort.apply(connection)).cache();
            if (end(State.WORKING)) {
                // Closing fails the pending statement, and finish() then returns the connection to its pool.
                aborted.subscribe();
                if (!connection.isCancelled()) {
                    sink.error(timeouts.timeout());
                }
            }
        }

        /**
         * Releases the connection, and then signals the outcome unless the call has timed out or been cancelled. The
         * deadline ends first, so that it cannot close the next borrower's connection.
         */
        private void finish(B connection, @Nullable Throwable error) {
            if (end(State.WORKING)) {
                connection.release(context, () -> signal(connection, error));
            } else {
                connection.markUnusable();
                aborted.subscribe(null, null, () -> connection.release(context, () -> {}));
            }
        }

        private void signal(B connection, @Nullable Throwable error) {
            if (connection.isCancelled()) {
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

        /** Moves from the given state to {@code ENDED} and stops its timeout. Returns false in any other state. */
        private boolean end(State from) {
            if (!state.compareAndSet(from, State.ENDED)) {
                return false;
            }
            timeouts.end(from == State.WAITING ? this : workDeadline);
            return true;
        }
    }
}
