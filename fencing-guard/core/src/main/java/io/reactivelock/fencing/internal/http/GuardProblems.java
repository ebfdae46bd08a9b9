package io.reactivelock.fencing.internal.http;

import static io.reactivelock.shared.internal.framework.LockProblem.AGAIN;
import static io.reactivelock.shared.internal.framework.LockProblem.CHECK;
import static io.reactivelock.shared.internal.framework.LockProblem.USELESS;
import static io.reactivelock.shared.internal.framework.LockProblem.notRepeatable;
import static io.reactivelock.shared.internal.framework.LockProblem.repeatable;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.framework.LockProblem;
import org.jspecify.annotations.Nullable;

/** The HTTP responses for the guard's exceptions. */
public final class GuardProblems {
    private GuardProblems() {}

    /** Returns the problem for an exception of a guard, or null for any other. */
    public static @Nullable LockProblem of(Throwable failure) {
        if (failure instanceof StaleTokenException) {
            return notRepeatable(
                    HTTP_CONFLICT, "stale", "A write was rejected because another request has taken over. " + CHECK);
        }
        if (failure instanceof FencingGuardException guard) {
            return switch (guard.kind()) {
                case TRANSIENT ->
                    repeatable(
                            HTTP_UNAVAILABLE,
                            "storage-unavailable",
                            "A write failed because the storage is temporarily unavailable. " + AGAIN);
                case UNKNOWN ->
                    notRepeatable(
                            HTTP_INTERNAL_ERROR, "outcome-unknown", "The outcome of a write is unknown. " + CHECK);
                case PERMANENT -> notRepeatable(HTTP_INTERNAL_ERROR, "guard-failed", "A write failed. " + USELESS);
            };
        }
        return null;
    }
}
