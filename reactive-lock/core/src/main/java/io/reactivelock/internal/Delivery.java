package io.reactivelock.internal;

import io.reactivelock.LockObserver.GrantPath;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The effect that gives a lease to its waiter. A subscriber that releases within {@code onNext} causes the next delivery
 * of the same lock. That delivery waits until the first has returned, so that a long queue of waiters does not become a
 * deep stack. Deliveries of other locks or on other threads do not wait.
 */
final class Delivery implements Runnable {
    private static final ThreadLocal<@Nullable Delivery> INNERMOST = new ThreadLocal<>();

    private final AcquireSubscription waiter;
    private final NamedLease lease;
    private final GrantPath path;
    private @Nullable Delivery outer;

    /** Created on demand, because most deliveries cause no other. */
    private @Nullable Queue<Delivery> deferred;

    Delivery(AcquireSubscription waiter, NamedLease lease, GrantPath path) {
        this.waiter = waiter;
        this.lease = lease;
        this.path = path;
    }

    /** Returns the number of deliveries on this thread's stack around the innermost one. */
    static int depth() {
        int running = 0;
        for (Delivery delivery = INNERMOST.get(); delivery != null; delivery = delivery.outer) {
            running++;
        }
        return Math.max(0, running - 1);
    }

    @Override
    public void run() {
        outer = INNERMOST.get();
        for (Delivery running = outer; running != null; running = running.outer) {
            if (running.lease.lock == lease.lock) {
                running.defer(this);
                return;
            }
        }
        INNERMOST.set(this);
        try {
            drain();
        } finally {
            INNERMOST.set(outer);
        }
    }

    private void defer(Delivery next) {
        if (deferred == null) {
            deferred = new ArrayDeque<>(1);
        }
        deferred.add(next);
    }

    private void drain() {
        for (Delivery next = this; next != null; next = deferred == null ? null : deferred.poll()) {
            ForeignCode.run("Could not deliver a lease", next::deliver);
        }
    }

    private void deliver() {
        waiter.deliver(lease, path);
    }
}
