package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Checks out a connection for a caller without a lock. A connection from r2dbc-pool becomes an
 * {@link UnlockedConnection}, which then decides when the pool sees a cancellation. Any other connection may be shared,
 * so it is passed on unchanged. A caller that cancels while it waits leaves the pool's queue at once. (G7)
 */
public final class UnlockedAcquisition extends Mono<Connection> {
    private final Publisher<? extends Connection> request;
    private final Supplier<CallRunner<Connection>> runner;

    /**
     * Wraps a pool's request.
     *
     * @param runner supplies the time limit and the dialect for the cleanup
     */
    public UnlockedAcquisition(Publisher<? extends Connection> request, Supplier<CallRunner<Connection>> runner) {
        this.request = request;
        this.runner = runner;
    }

    @Override
    public void subscribe(CoreSubscriber<? super Connection> actual) {
        request.subscribe(new AcquisitionSubscriber(actual));
    }

    private final class AcquisitionSubscriber implements CoreSubscriber<Connection>, Subscription {
        private final CoreSubscriber<? super Connection> actual;
        private volatile Subscription source = Operators.emptySubscription();

        /** The thread that is emitting the connection. If it cancels, as {@code Flux.next()} does, it still uses it. */
        private volatile @Nullable Thread deliveringThread;

        // Guarded by this
        private @Nullable UnlockedConnection delivered;
        private boolean isCancelled;

        /** Whether {@link #onNext} has released the connection, or has completed the subscriber. */
        private boolean isDone;

        AcquisitionSubscriber(CoreSubscriber<? super Connection> actual) {
            this.actual = actual;
        }

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            source = subscription;
            actual.onSubscribe(this);
        }

        @Override
        public void request(long count) {
            source.request(count);
        }

        @Override
        public void onNext(Connection connection) {
            if (!R2dbcDrivers.isPooled(connection)) {
                actual.onNext(connection);
                return;
            }
            isDone = true;
            UnlockedConnection unlocked = new UnlockedConnection(connection, runner);
            if (!accept(unlocked)) {
                // Reactor's flatMap can lose a cancellation on its way to the pool, which ignores a second release.
                PooledConnections.release(connection, false, runner.get().timeouts(), currentContext(), () -> {});
                return;
            }
            deliveringThread = Thread.currentThread();
            try {
                actual.onNext(unlocked.proxy());
                actual.onComplete();
            } finally {
                deliveringThread = null;
            }
        }

        private synchronized boolean accept(UnlockedConnection connection) {
            if (!isCancelled) {
                delivered = connection;
            }
            return !isCancelled;
        }

        @Override
        public void onError(Throwable error) {
            actual.onError(error);
        }

        @Override
        public void onComplete() {
            if (!isDone) {
                actual.onComplete();
            }
        }

        @Override
        public void cancel() {
            UnlockedConnection connection;
            synchronized (this) {
                if (isCancelled) {
                    return;
                }
                isCancelled = true;
                connection = delivered;
            }
            if (connection == null || deliveringThread == Thread.currentThread()) {
                source.cancel();
            } else {
                connection.afterCancel(source::cancel).subscribe(null, null, null, currentContext());
            }
        }
    }
}
