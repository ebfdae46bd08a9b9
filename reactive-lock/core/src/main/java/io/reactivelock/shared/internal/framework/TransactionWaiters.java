package io.reactivelock.shared.internal.framework;

import io.reactivelock.Lease;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Connects the callers that wait for a lock inside a transaction with the holders that wait for a pooled connection.
 * The former keep their connections, and so can have the whole pool. Only they run a timer, so an application that
 * never locks while it keeps a connection pays for none. Thread-safe.
 */
public final class TransactionWaiters {
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final Map<Runnable, Long> HOLDERS = new ConcurrentHashMap<>();

    private TransactionWaiters() {}

    /** Marks the acquire of a caller that keeps a pooled connection meanwhile, also that of a suspended transaction. */
    public static Mono<Lease> keepingConnection(Mono<Lease> acquire) {
        return Mono.using(TransactionWaiters::begin, _ -> acquire, Disposable::dispose);
    }

    /** Marks such a caller's wait until the result is disposed. */
    public static Disposable begin() {
        return Schedulers.parallel()
                .schedulePeriodically(
                        TransactionWaiters::relieve, PATIENCE_NANOS, PATIENCE_NANOS, TimeUnit.NANOSECONDS);
    }

    /**
     * Registers a holder's wait for a pool, until the result is disposed.
     *
     * @param starves runs repeatedly once that wait is long, and while such an acquire waits too. It must not block
     */
    public static Disposable watch(Runnable starves) {
        HOLDERS.put(starves, now());
        return () -> HOLDERS.remove(starves);
    }

    private static void relieve() {
        long now = now();
        HOLDERS.forEach((starves, since) -> {
            if (now - since >= PATIENCE_NANOS) {
                starves.run();
            }
        });
    }

    private static long now() {
        return Schedulers.parallel().now(TimeUnit.NANOSECONDS);
    }
}
