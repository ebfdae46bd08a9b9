package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.Withdrawal;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * A request to an R2DBC pool that leaves the pool's queue and fails at its {@link Withdrawal}, unless the connection
 * has arrived. All other signals pass unchanged, on any thread. (G7)
 *
 * <p>A request to any other factory stays, because a cancellation can make a wrapper drop the connection that it is
 * preparing, and a driver leak the socket of its login. Only if many have stayed already is it cancelled too, since a
 * wrapper may hide a pool whose queue would fill the heap.
 */
public final class PoolRequest extends Mono<Connection> {
    private static final Logger LOG = Loggers.getLogger(PoolRequest.class);

    /** Counts the withdrawn requests of this JVM that still wait for a wrapper or a driver. */
    private static final Semaphore ROOM_TO_STAY = new Semaphore(1_000);

    /** Marks a pool of this library, which releases the connection of a cancelled request unless it emits it. */
    public interface Pool extends ConnectionFactory {}

    private final Publisher<? extends Connection> request;
    private final boolean isPool;

    private PoolRequest(Publisher<? extends Connection> request, boolean isPool) {
        this.request = request;
        this.isPool = isPool;
    }

    /** Requests a connection for each subscription. */
    public static Mono<Connection> to(ConnectionFactory factory) {
        return Mono.defer(() -> of(factory, factory.create()));
    }

    /** Wraps the publisher that a factory has returned. */
    public static Mono<Connection> of(ConnectionFactory factory, Publisher<? extends Connection> request) {
        return new PoolRequest(request, factory instanceof Pool || R2dbcPools.isPool(factory));
    }

    @Override
    public void subscribe(CoreSubscriber<? super Connection> actual) {
        request.subscribe(new PoolSubscriber(actual));
    }

    private enum State {
        WAITING,
        STAYING,
        ENDED
    }

    private final class PoolSubscriber implements CoreSubscriber<Connection> {
        private final CoreSubscriber<? super Connection> actual;

        /** Decides between the withdrawal and the pool's first signal. */
        private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

        private volatile boolean hasEmitted;

        PoolSubscriber(CoreSubscriber<? super Connection> actual) {
            this.actual = actual;
        }

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            actual.onSubscribe(subscription);
            Withdrawal.listen(currentContext(), () -> withdraw(subscription));
        }

        private void withdraw(Subscription subscription) {
            if (!isPool && ROOM_TO_STAY.tryAcquire()) {
                if (!state.compareAndSet(State.WAITING, State.STAYING)) {
                    ROOM_TO_STAY.release();
                }
            } else if (end()) {
                subscription.cancel();
                actual.onError(new CancellationException("the call has ended before it got a connection"));
            }
        }

        /** Returns whether this call has ended the request. */
        private boolean end() {
            State before = state.getAndSet(State.ENDED);
            if (before == State.STAYING) {
                ROOM_TO_STAY.release();
            }
            return before != State.ENDED;
        }

        @Override
        public void onNext(Connection connection) {
            if (end()) {
                hasEmitted = true;
                actual.onNext(connection);
            } else {
                // r2dbc-pool 1.0 may have taken this connection back already, and then ignores a second release.
                Mono.from(connection.close())
                        .subscribe(null, e -> LOG.warn("Could not close a database connection", e));
            }
        }

        @Override
        public void onError(Throwable error) {
            if (end() || hasEmitted) {
                actual.onError(error);
            }
        }

        @Override
        public void onComplete() {
            if (end() || hasEmitted) {
                actual.onComplete();
            }
        }
    }
}
