package io.reactivelock.fencing.r2dbc.tools;

import org.jspecify.annotations.Nullable;

/**
 * Signals that the write of a {@link VersionedWrite} affected no row. Usually another transaction changed or deleted
 * the row after the read, and a retry may succeed. If the row still has its version, either the write's WHERE clause is
 * wrong, or the transaction's snapshot hides the change.
 *
 * <p>If {@code VersionedWrite} owns the transaction, it retries after a change, and signals only the last conflict.
 */
public final class VersionConflictException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isRetryable;

    /** @param found the version that was read after the failed write, or null if that read found no row */
    VersionConflictException(long expected, @Nullable Long found) {
        super(message(expected, found));
        this.isRetryable = found == null || found != expected;
    }

    private static String message(long expected, @Nullable Long found) {
        if (found == null) {
            return "version " + expected + " was read, but the row has been deleted";
        }
        return found == expected
                ? "no row was written, although it still has version " + expected + "; check the WHERE clause, or"
                        + " restart your transaction if its snapshot may hide a newer version"
                : "version " + expected + " was read, but the row has version " + found + "; read it again";
    }

    /** Returns whether the row is known to have changed or disappeared, so that a retry would read something else. */
    boolean isRetryable() {
        return isRetryable;
    }
}
