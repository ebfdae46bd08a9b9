package io.reactivelock.shared.internal.framework;

import static java.net.HttpURLConnection.HTTP_CONFLICT;

import java.io.Serial;

/**
 * The cause of a framework's optimistic locking failure, if the library has raised that for an entity from before a
 * lock. It tells these conflicts from the application's own, which keep their HTTP response.
 */
public final class StaleEntityException extends RuntimeException {
    public static final LockProblem PROBLEM = LockProblem.notRepeatable(
            HTTP_CONFLICT,
            "stale-entity",
            "A change was rejected because its data has changed since it was read. To avoid this, the"
                    + " application must pass the ID, and load inside the lock.");

    @Serial
    private static final long serialVersionUID = 1L;

    /** Takes the lock as a phrase, such as "lock 'item:apple'", and the reason as a clause. */
    public StaleEntityException(String entity, String lock, String reason) {
        super("a change to " + entity + " cannot be saved: the entity was loaded before " + lock + ", and " + reason
                + "; pass the ID, and load inside the lock");
    }
}
