package io.reactivelock.spring.locked;

import io.reactivelock.LockTimeoutException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * The callers that wait for a lock inside a transaction. Each keeps a connection, so that a holder can find its pool empty.
 * This class counts them, and explains the errors that follow. Thread-safe.
 */
final class PoolStarvationDiagnostics {
    private final AtomicInteger count = new AtomicInteger();

    /** Counts a caller, and returns the action that ends its wait. That action may run several times. */
    Runnable enter() {
        AtomicBoolean hasLeft = new AtomicBoolean();
        count.incrementAndGet();
        return () -> {
            if (hasLeft.compareAndSet(false, true)) {
                count.decrementAndGet();
            }
        };
    }

    /** Returns the error of a call, with the waiters as its probable reason if there are any. */
    Throwable explain(Throwable error) {
        int waiters = count.get();
        if (waiters == 0) {
            return error;
        }
        String reason = "callers wait for a lock inside a transaction (" + waiters
                + " now), and each keeps a connection that the"
                + " holder may need; enlarge the pool beyond the number of such callers, or take the lock before their"
                + " transaction, or after it on another thread";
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
