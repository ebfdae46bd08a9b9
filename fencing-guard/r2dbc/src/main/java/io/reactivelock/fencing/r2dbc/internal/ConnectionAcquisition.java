package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.sql.internal.Withdrawal;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * Checks out and prepares a connection for a lock holder, and decides whether the pool sees a cancellation. (G7)
 * {@link CheckedConnections} returns it in place of the pool's publisher. Signals can arrive on any thread.
 *
 * <p>r2dbc-pool 1.0 takes a connection back when its request is cancelled, even after it has emitted that connection,
 * and without calling its close(). Spring relies on this when a call is cancelled during {@code BEGIN}. A
 * {@link FencedR2dbcConnection} could not notice it, so its own close must be the only way back to the pool.
 *
 * <pre>
 * the subscriber cancels                the connection
 * ------------------------------------  ------------------------------------------------------------
 * while it waits for the pool           is withdrawn from the pool's queue, or closed when it arrives
 * during the preparation                is closed after the preparation
 * inside onNext or onComplete           stays with the subscriber
 * later, and it was fenced here         is rolled back and closed, if it may be pooled or a framework manages it
 * later, and it was not fenced here     is left to its factory, which receives the cancellation
 * </pre>
 */
final class ConnectionAcquisition extends Mono<Connection> {
    private static final Logger LOG = Loggers.getLogger(ConnectionAcquisition.class);

    private final Mono<Connection> request;
    private final Mono<Void> deadline;
    private final Function<Connection, Mono<Connection>> prepare;

    /**
     * Creates a publisher that subscribes to {@code request} on the first demand.
     *
     * @param deadline fails when the wait for the pool has lasted too long; a connection that arrives later is closed.
     *     It does not limit the preparation
     * @param prepare emits the connection for the subscriber, or closes its argument and fails
     */
    ConnectionAcquisition(
            Mono<Connection> request, Mono<Void> deadline, Function<Connection, Mono<Connection>> prepare) {
        this.request = request;
        this.deadline = deadline;
        this.prepare = prepare;
    }

    @Override
    public void subscribe(CoreSubscriber<? super Connection> actual) {
        actual.onSubscribe(new AcquisitionSubscriber(actual));
    }

    private enum State {
        NEW,
        ACQUIRING,
        DELIVERED,
        ENDED
    }

    /** One checkout. The atomic state decides whether the subscriber gets the connection, or it is closed. */
    private final class AcquisitionSubscriber implements CoreSubscriber<Connection>, Subscription {
        private final CoreSubscriber<? super Connection> actual;
        private final AtomicReference<State> state = new AtomicReference<>(State.NEW);
        private final Disposable.Swap timer = Disposables.swap();
        private final Withdrawal withdrawal = new Withdrawal();
        private volatile Subscription source = Operators.emptySubscription();
        private volatile @Nullable Connection acquired;
        private volatile @Nullable FencedR2dbcConnection fenced;

        /** The thread that is emitting the connection. Its cancellation, as by {@code Flux.next()}, is ignored. */
        private volatile @Nullable Thread deliveringThread;

        AcquisitionSubscriber(CoreSubscriber<? super Connection> actual) {
            this.actual = actual;
        }

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void request(long count) {
            if (Operators.validate(count) && state.compareAndSet(State.NEW, State.ACQUIRING)) {
                Withdrawal.listen(currentContext(), withdrawal::send); // that of a router in front of this pool
                timer.update(deadline.subscribe(null, this::onDeadline));
                request.contextWrite(withdrawal::putInto)
                        .flatMap(this::prepareIfWanted)
                        .subscribe(this);
            }
        }

        private void onDeadline(Throwable timeout) {
            onError(timeout);
            withdrawal.send();
        }

        private Mono<Connection> prepareIfWanted(Connection connection) {
            timer.dispose();
            acquired = connection;
            return state.get() == State.ACQUIRING ? prepare.apply(connection) : Mono.just(connection);
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            source = subscription;
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(Connection connection) {
            // A connection that is passed on unchanged may be shared, so a late cancellation is left to its factory.
            fenced = connection == acquired ? null : CheckedConnections.unwrapFenced(connection);
            if (!state.compareAndSet(State.ACQUIRING, State.DELIVERED)) {
                cleanUp(connection.close());
                return;
            }
            deliveringThread = Thread.currentThread();
            try {
                actual.onNext(connection);
                actual.onComplete();
            } finally {
                deliveringThread = null;
            }
        }

        @Override
        public void onError(Throwable error) {
            if (endWithoutConnection()) {
                actual.onError(error);
            } else {
                LOG.debug("A cancelled request for a connection has failed", error);
            }
        }

        @Override
        public void onComplete() {
            if (endWithoutConnection()) {
                actual.onComplete();
            }
        }

        /** Stops the deadline, and returns whether this call has ended the checkout and must signal that. */
        private boolean endWithoutConnection() {
            timer.dispose();
            return state.compareAndSet(State.ACQUIRING, State.ENDED);
        }

        @Override
        public void cancel() {
            timer.dispose();
            State before = state.getAndSet(State.ENDED);
            if (before == State.ACQUIRING) {
                withdrawal.send();
            }
            if (before != State.DELIVERED || deliveringThread == Thread.currentThread()) {
                return;
            }
            FencedR2dbcConnection connection = fenced;
            if (connection == null) {
                source.cancel();
            } else {
                cleanUp(connection.closeAfterCancel());
            }
        }

        private void cleanUp(Publisher<Void> close) {
            Mono.from(close)
                    .subscribe(null, e -> LOG.warn("Could not close a database connection", e), null, currentContext());
        }
    }
}
