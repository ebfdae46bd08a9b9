package io.reactivelock.shared.internal;

import io.reactivelock.LockException;
import io.reactivelock.LockTimeoutException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import reactor.util.Logger;

/**
 * A warning that an outage can repeat many times a second. The first is logged with its stack trace. Later ones are
 * logged at most once a minute, with their count, and without the stack trace of a {@link LockException}. Thread-safe.
 */
public final class RepeatedWarning {
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Logger logger;
    private final String message;
    private final LongSupplier nanos;

    // Guarded by this
    private boolean logged;
    private long loggedAt;
    private long suppressed;

    /**
     * @param nanos the monotonic clock
     */
    public RepeatedWarning(Logger logger, String message, LongSupplier nanos) {
        this.logger = logger;
        this.message = message;
        this.nanos = nanos;
    }

    public void log(Throwable reason) {
        long now = nanos.getAsLong();
        long before;
        synchronized (this) {
            if (logged && now - loggedAt < QUIET_NANOS) {
                suppressed++;
                return;
            }
            before = logged ? suppressed : -1;
            logged = true;
            loggedAt = now;
            suppressed = 0;
        }
        String text = before <= 0 ? message : message + " (" + before + " more since the last warning)";
        // The stack trace of a timeout shows only the timer.
        if (reason instanceof LockTimeoutException || (before >= 0 && reason instanceof LockException)) {
            logger.warn("{}: {}", text, reason.getMessage());
        } else {
            logger.warn(text, reason);
        }
    }

    /** Ends the series, so that the next failure is logged at once. */
    public synchronized void reset() {
        logged = false;
    }
}
