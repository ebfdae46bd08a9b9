package io.reactivelock.fencing;

import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.internal.turns.ObservedException;
import io.reactivelock.shared.internal.FailureReason;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The base class of a guard's errors. Errors of the user's own work and SQL pass through unchanged. The subclasses
 * differ in how the caller should react.
 */
public abstract class FencingException extends ObservedException {
    private static final long serialVersionUID = 1L;

    FencingException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * Tells whether a fenced write that failed with this error may have been committed, so that a retry could store it
     * twice. Unlike {@link FencingGuardException#isOutcomeUnknown()}, this test also works for the exceptions of drivers
     * and frameworks, as with {@code @Locked @Transactional}. It is true for a {@link LeaseLostException}, because a
     * lease can be lost during a commit. It says nothing about earlier transactions of the same call.
     *
     * @param error the error of a fenced write or a locked method; its causes are searched too
     * @return whether the outcome of the write is unknown
     */
    public static boolean hasUnknownOutcome(Throwable error) {
        Objects.requireNonNull(error, "error");
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        for (Throwable cause = error; cause != null && seen.add(cause); cause = cause.getCause()) {
            if (cause instanceof LeaseLostException
                    || (cause instanceof FencingGuardException failure && failure.isOutcomeUnknown())
                    || FailureReason.OUTCOME_UNKNOWN.isOf(cause)
                    || JtaCommit.hasUnknownOutcome(cause)) {
                return true;
            }
        }
        return false;
    }
}
