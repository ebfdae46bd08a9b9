package io.reactivelock.fencing;

import io.reactivelock.shared.internal.Texts;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A failure of the guard that says nothing about the token. {@link #isTransient()} tells whether a retry is safe and
 * may succeed, and {@link #isOutcomeUnknown()} tells whether the failed write may have taken effect.
 */
public final class FencingGuardException extends FencingException {
    private static final long serialVersionUID = 1L;

    private final Kind kind;
    private final boolean stillRunning;

    /** The kind of a failure, which decides whether a retry is useful and safe. */
    public enum Kind {
        /** The call had no effect, and fails until the cause is fixed. Examples: a missing table, a misplaced check. */
        PERMANENT,
        /**
         * The call has written no data, and a retry may succeed. Examples: a deadlock, a lock timeout, no connection.
         * An advance without a reply is transient too: it may have raised the fence, but it is safe to repeat.
         */
        TRANSIENT,
        /**
         * The call may have taken effect: the reply to the commit was lost, or no standby confirmed the commit. A retry
         * may succeed, but the write must be idempotent, as with {@code writeOnce}.
         */
        UNKNOWN
    }

    /**
     * Creates an exception of the given kind.
     *
     * @param kind the kind of failure
     * @param message the detail message
     * @param cause the driver's exception, or null
     */
    public FencingGuardException(Kind kind, String message, @Nullable Throwable cause) {
        this(kind, message, cause, false);
    }

    private FencingGuardException(Kind kind, String message, @Nullable Throwable cause, boolean stillRunning) {
        super(message, cause);
        this.kind = Objects.requireNonNull(kind, "kind");
        this.stillRunning = stillRunning;
    }

    /**
     * Creates the transient exception for which {@link #isStillRunning()} is true. Intended for guard implementations.
     *
     * @param what the description of the operation
     * @param timeout the driver's exception
     * @return a new exception
     */
    public static FencingGuardException stillRunning(String what, Throwable timeout) {
        String message = what + ": an earlier attempt is still running; try again (" + timeout.getMessage() + ")";
        return new FencingGuardException(Kind.TRANSIENT, message, timeout, true);
    }

    /**
     * Shortens user-supplied text, such as SQL or a name, for an error message. Intended for guard implementations.
     *
     * @param text any text
     * @return the text, or its first 200 characters followed by its length
     */
    public static String excerpt(String text) {
        return Texts.excerpt(text);
    }

    /** {@return the kind of failure} */
    public Kind kind() {
        return kind;
    }

    /** {@return whether the same call is safe to repeat and may succeed, which is false for an unknown outcome} */
    public boolean isTransient() {
        return kind == Kind.TRANSIENT;
    }

    /** {@return whether the call may have taken effect despite the failure} */
    public boolean isOutcomeUnknown() {
        return kind == Kind.UNKNOWN;
    }

    /**
     * Tells whether {@code Once} gave up its wait for a running attempt with the same operation id. It is false for a
     * lock timeout of the work, a deadlock and a lost connection. The database reports a wait behind a lock on the
     * whole table of ids in the same way.
     *
     * @return whether the wait for the operation id timed out
     */
    public boolean isStillRunning() {
        return stillRunning;
    }
}
