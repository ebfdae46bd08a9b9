package io.reactivelock.spring.internal.transaction;

import io.reactivelock.LockTimeoutException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * Counts the callers that wait for a lock inside a transaction. Each occupies a connection, so together they can
 * exhaust the pool that the lock holder needs. Thread-safe.
 */
final class PoolStarvationDiagnostics {
    private final AtomicInteger count = new AtomicInteger();

    /** Registers a waiter, and returns an idempotent callback that unregisters it. */
    Runnable register() {
        AtomicBoolean hasLeft = new AtomicBoolean();
        count.incrementAndGet();
        return () -> {
            if (hasLeft.compareAndSet(false, true)) {
                count.decrementAndGet();
            }
        };
    }

    /** Adds a hint about pool starvation to a lock timeout or connection failure, if there are waiters. */
    Throwable explain(Throwable error) {
        int waiters = count.get();
        if (waiters == 0) {
            return error;
        }
        String reason = "callers wait for a lock inside a transaction (currently " + waiters + "), and each occupies"
                + " a connection that the lock holder may need; enlarge the pool, or acquire the lock before the"
                + " transaction starts, or on another thread after it ends";
        if (error instanceof LockTimeoutException timeout && !timeout.waitTime().isZero()) {
            return new LockTimeoutException(
                    timeout.lockName(),
                    timeout.waitTime(),
                    timeout.heldFor().orElse(null),
                    "held by another holder; " + reason);
        }
        return error instanceof CannotCreateTransactionException
                ? new CannotCreateTransactionException(
                        error.getMessage() + "; " + reason, Objects.requireNonNullElse(error.getCause(), error))
                : error;
    }
}
