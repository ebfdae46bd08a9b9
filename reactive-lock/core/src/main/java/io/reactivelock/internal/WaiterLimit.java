package io.reactivelock.internal;

import io.reactivelock.LockBackendException;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the client's waiters, so that an overload causes errors instead of filling the memory. (F7) */
final class WaiterLimit {
    private final AtomicInteger waiting = new AtomicInteger();
    private final int max;

    WaiterLimit(int max) {
        this.max = max;
    }

    /** Counts one more waiter. Returns false if the limit is reached. */
    boolean enter() {
        if (waiting.incrementAndGet() > max) {
            waiting.decrementAndGet();
            return false;
        }
        return true;
    }

    void exit() {
        waiting.decrementAndGet();
    }

    int count() {
        return waiting.get();
    }

    LockBackendException exceeded(String lockName) {
        return new LockBackendException(
                lockName,
                LockBackendException.Kind.TRANSIENT,
                max + " acquires are already waiting; see LockClientOptions.maxWaiters",
                null);
    }
}
