package io.reactivelock.internal;

import io.reactivelock.LockTimeoutException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import reactor.util.Logger;

/**
 * A warning that an outage can repeat many times a second. The first is logged with its stack trace. Later ones are
 * logged at most once a minute, with their count.
 */
final class RepeatedWarning {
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
    RepeatedWarning(Logger logger, String message, LongSupplier nanos) {
        this.logger = logger;
        this.message = message;
        this.nanos = nanos;
    }

    void log(Throwable reason) {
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
        if (before < 0 && reason instanceof LockTimeoutException) { // its stack trace shows only the timer
            logger.warn("{}: {}", message, reason.getMessage());
        } else if (before < 0) {
            logger.warn(message, reason);
        } else {
            logger.warn("{}: {} ({} more since the last warning)", message, reason.toString(), before);
        }
    }
}
