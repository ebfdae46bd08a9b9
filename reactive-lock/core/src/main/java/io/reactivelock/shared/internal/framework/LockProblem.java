package io.reactivelock.shared.internal.framework;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockTimeoutException;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;

/**
 * HTTP response for a failure. It never names the lock, because a lock name may contain personal data. It describes
 * only the failed step: earlier steps may have been committed or rolled back.
 *
 * @param status the response status
 * @param type the last part of the problem type URN
 * @param detail the human-readable explanation
 * @param isRepeatable whether the same request may succeed later
 */
public record LockProblem(int status, String type, String detail, boolean isRepeatable) {
    public static final String AGAIN = "Try again later.";
    public static final String CHECK = "Check the current state before you try again.";
    public static final String USELESS = "Trying again will not help: the application must be fixed.";

    /** Returns the problem for an exception of a lock, or null for any other. */
    public static @Nullable LockProblem ofLock(Throwable failure) {
        if (failure instanceof InvalidKeyException) {
            return notRepeatable(
                    HTTP_BAD_REQUEST,
                    "invalid-key",
                    "The request has a key that is missing, too long or not valid text, or it has too many keys.");
        }
        if (failure instanceof LockTimeoutException) {
            return repeatable(HTTP_UNAVAILABLE, "busy", "The lock that this request needs is in use. " + AGAIN);
        }
        if (failure instanceof LockClientDisposedException) {
            return repeatable(HTTP_UNAVAILABLE, "closing", "This instance is shutting down. " + AGAIN);
        }
        if (failure instanceof LeaseLostException) {
            return notRepeatable(
                    HTTP_UNAVAILABLE,
                    "lease-lost",
                    "The lock was lost, and the work was stopped. It may be partly done. " + CHECK);
        }
        if (failure instanceof LockBackendException backend) {
            return backend.isTransient()
                    ? repeatable(
                            HTTP_UNAVAILABLE,
                            "locks-unavailable",
                            "The lock service is temporarily unavailable. " + AGAIN)
                    : notRepeatable(HTTP_INTERNAL_ERROR, "locks-failed", "The lock service failed. " + USELESS);
        }
        return null;
    }

    /** Creates a problem that is sent with a {@code Retry-After} header. */
    public static LockProblem repeatable(int status, String type, String detail) {
        return new LockProblem(status, type, detail, true);
    }

    public static LockProblem notRepeatable(int status, String type, String detail) {
        return new LockProblem(status, type, detail, false);
    }

    public URI typeUri() {
        return URI.create("urn:reactive-lock:" + type);
    }

    /** Rounds up to whole seconds, the unit of {@code Retry-After}. */
    public static long retryAfterSeconds(Duration retryAfter) {
        return Math.max(1, retryAfter.plusSeconds(1).minusNanos(1).toSeconds());
    }

    /** Logs the lock name, which the response omits. A busy lock is not a fault, so it is logged at debug level. */
    public void log(Logger log, String prefix, URI instance, Throwable failure) {
        if (status == HTTP_INTERNAL_ERROR) {
            log.error(prefix + status + " for " + instance, failure);
        } else if (type.equals("busy")) {
            log.debug("{}{}", prefix, failure.getMessage());
        } else {
            log.warn("{}{}: {}", prefix, status, failure.getMessage());
        }
    }
}
