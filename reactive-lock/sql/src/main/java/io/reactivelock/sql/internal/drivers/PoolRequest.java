package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.Withdrawal;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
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
 */
public final class PoolRequest extends Mono<Connection> {
    private static final Logger LOG = Loggers.getLogger(PoolRequest.class);

    /** Marks a pool of this library, which releases the connection of a cancelled request unless it emits it. */
    public interface Pool extends ConnectionFactory {}

    private final Publisher<? extends Connection> request;

    private PoolRequest(Publisher<? extends Connection> request) {
        this.request = request;
    }

    /** Requests a connection for each subscription. */
    public static Mono<Connection> to(ConnectionFactory factory) {
        return Mono.defer(() -> of(factory, factory.create()));
    }

    /**
     * Wraps a factory's request if the factory is a pool itself. A driver has no queue, and can leak the socket of a
     * cancelled login.
     */
    public static Mono<Connection> of(ConnectionFactory factory, Publisher<? extends Connection> request) {
        // Mono.from would cancel a Flux at its first value, and r2dbc-pool would then take the connection back.
        return factory instanceof Pool || R2dbcDrivers.isPoolObject(factory)
                ? new PoolRequest(request)
                : Mono.fromDirect(request);
    }

    @Override
    public void subscribe(CoreSubscriber<? super Connection> actual) {
        request.subscribe(new PoolSubscriber(actual));
    }

    private static final class PoolSubscriber implements CoreSubscriber<Connection> {
        private final CoreSubscriber<? super Connection> actual;

        /** Decides between the withdrawal and the pool's first signal. */
        private final AtomicBoolean isWaiting = new AtomicBoolean(true);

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
            Withdrawal.listen(currentContext(), () -> {
                if (isWaiting.getAndSet(false)) {
                    subscription.cancel();
                    actual.onError(new CancellationException("the call has ended before it got a connection"));
                }
            });
        }

        @Override
        public void onNext(Connection connection) {
            if (isWaiting.getAndSet(false)) {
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
            if (isWaiting.getAndSet(false) || hasEmitted) {
                actual.onError(error);
            }
        }

        @Override
        public void onComplete() {
            if (isWaiting.getAndSet(false) || hasEmitted) {
                actual.onComplete();
            }
        }
    }
}
