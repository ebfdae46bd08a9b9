package io.reactivelock.spring.web;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.spring.UnfencedWriteException;
import java.net.URI;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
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
record LockProblem(HttpStatus status, String type, String detail, boolean isRepeatable) {
    static final String AGAIN = "Try again later.";
    static final String CHECK = "Check the current state before you try again.";
    static final String USELESS = "Trying again will not help: the application must be fixed.";

    /** Ends the search in a chain of causes that has a cycle. */
    private static final int MOST_CAUSES = 32;

    /** Mapping for one family of exceptions. Each family is a bean, which exists only if its classes do. */
    @FunctionalInterface
    interface Family {
        /** Returns the problem, or null if the exception belongs to another family. */
        @Nullable
        LockProblem of(Throwable failure);
    }

    /** Also finds a guard's exception in the {@code SQLException} that frameworks have wrapped again. */
    static @Nullable LockProblem find(List<Family> families, Throwable failure) {
        Stream<Throwable> ofJdbc = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MOST_CAUSES)
                .filter(SQLException.class::isInstance)
                .flatMap(sql -> Stream.ofNullable(sql.getCause()));
        return Stream.concat(Stream.of(failure), ofJdbc)
                .flatMap(cause -> families.stream().flatMap(family -> Stream.ofNullable(family.of(cause))))
                .findFirst()
                .orElse(null);
    }

    /** Returns the problem for an exception of a lock, or null for any other. */
    static @Nullable LockProblem ofLock(Throwable failure) {
        if (failure instanceof LockTimeoutException) {
            return repeatable(
                    HttpStatus.SERVICE_UNAVAILABLE, "busy", "The lock that this request needs is in use. " + AGAIN);
        }
        if (failure instanceof LockClientDisposedException) {
            return repeatable(HttpStatus.SERVICE_UNAVAILABLE, "closing", "This instance is shutting down. " + AGAIN);
        }
        if (failure instanceof LeaseLostException) {
            return notRepeatable(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "lease-lost",
                    "The lock was lost, and the work was stopped. It may be partly done. " + CHECK);
        }
        if (failure instanceof LockBackendException backend) {
            return backend.isTransient()
                    ? repeatable(
                            HttpStatus.SERVICE_UNAVAILABLE,
                            "locks-unavailable",
                            "The lock service is temporarily unavailable. " + AGAIN)
                    : notRepeatable(
                            HttpStatus.INTERNAL_SERVER_ERROR, "locks-failed", "The lock service failed. " + USELESS);
        }
        return null;
    }

    /** Returns the problem for an exception of a guard, or null for any other. Needs the guard's classes. */
    static @Nullable LockProblem ofGuard(Throwable failure) {
        if (failure instanceof StaleTokenException) {
            return notRepeatable(
                    HttpStatus.CONFLICT,
                    "stale",
                    "A write was rejected because another request has taken over. " + CHECK);
        }
        if (failure instanceof FencingGuardException guard) {
            return switch (guard.kind()) {
                case TRANSIENT ->
                    repeatable(
                            HttpStatus.SERVICE_UNAVAILABLE,
                            "storage-unavailable",
                            "A write failed because the storage is temporarily unavailable. " + AGAIN);
                case UNKNOWN ->
                    notRepeatable(
                            HttpStatus.INTERNAL_SERVER_ERROR,
                            "outcome-unknown",
                            "The outcome of a write is unknown. " + CHECK);
                case PERMANENT ->
                    notRepeatable(HttpStatus.INTERNAL_SERVER_ERROR, "guard-failed", "A write failed. " + USELESS);
            };
        }
        return null;
    }

    /** Returns the problem for a write without its lock, which is a bug in the application. Needs spring-tx. */
    static @Nullable LockProblem ofUnfencedWrite(Throwable failure) {
        return failure instanceof UnfencedWriteException
                ? notRepeatable(HttpStatus.INTERNAL_SERVER_ERROR, "unfenced-write", "A write was rejected. " + USELESS)
                : null;
    }

    /** Creates a problem that is sent with a {@code Retry-After} header. */
    private static LockProblem repeatable(HttpStatus status, String type, String detail) {
        return new LockProblem(status, type, detail, true);
    }

    private static LockProblem notRepeatable(HttpStatus status, String type, String detail) {
        return new LockProblem(status, type, detail, false);
    }

    /** Logs the lock name, which the response omits. A busy lock is not a fault, so it is logged at debug level. */
    void log(Logger log, String prefix, URI instance, Throwable failure) {
        if (status.value() == 500) {
            log.error(prefix + status + " for " + instance, failure);
        } else if (type.equals("busy")) {
            log.debug("{}{}", prefix, failure.getMessage());
        } else {
            log.warn("{}{}: {}", prefix, status, failure.getMessage());
        }
    }

    ProblemDetail detail(URI instance) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(status, detail);
        problem.setType(URI.create("urn:reactive-lock:" + type));
        problem.setInstance(instance);
        return problem;
    }
}
