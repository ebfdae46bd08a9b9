package io.reactivelock.fencing.r2dbc.tools;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Signals that the write of a {@link VersionedWrite} affected no row. Usually another transaction changed or deleted
 * the row after the read, and a retry may succeed. If {@link #found} equals {@link #expected}, either the write's WHERE
 * clause is wrong, or the transaction's snapshot hides the change.
 *
 * <p>If {@code VersionedWrite} owns the transaction, it retries after a change, and signals only the last conflict.
 */
public final class VersionConflictException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long expected;
    private final @Nullable Long found;

    VersionConflictException(long expected, @Nullable Long found) {
        this(message(expected, found), expected, found);
    }

    private VersionConflictException(String message, long expected, @Nullable Long found) {
        super(message);
        this.expected = expected;
        this.found = found;
    }

    /** Reports a write without effect in a transaction whose snapshot can hide the row's current version. */
    static VersionConflictException inSnapshot(long expected) {
        return new VersionConflictException(
                "no row was written with version " + expected + "; at REPEATABLE READ the snapshot hides a newer"
                        + " version, so restart the transaction; otherwise check the WHERE clause",
                expected,
                expected);
    }

    private static String message(long expected, @Nullable Long found) {
        if (found == null) {
            return "version " + expected + " was read, but the row has been deleted";
        }
        return found == expected
                ? "no row was written, although it still has version " + expected + "; check the WHERE clause"
                : "version " + expected + " was read, but the row has version " + found + "; read it again";
    }

    /** {@return the version that was read and that the write expected} */
    public long expected() {
        return expected;
    }

    /** {@return the version that was read after the failed write, or empty if that read found no row} */
    public OptionalLong found() {
        return found == null ? OptionalLong.empty() : OptionalLong.of(found);
    }

    /** Returns whether the row is known to have changed or disappeared, so that a retry would read something else. */
    boolean isRetryable() {
        return found == null || found != expected;
    }
}
