package io.reactivelock;

import org.jspecify.annotations.Nullable;

/**
 * An exception for a backend that failed or did not reply in time. {@link #isTransient()} tells whether the same call
 * may succeed later. {@link #isOutcomeUnknown()} tells whether the failed call may have taken effect.
 *
 * <p>A waiting acquire retries transient failures, and reports one only at its deadline. A permanent failure, such as a
 * rejected login or a missing table, ends a call at once, because waiting would only hide the cause.
 *
 * <p>Background work never ends with this exception, because even a permanent failure can be repaired while the
 * application runs. Elections, schedules and signal subscriptions retry with a growing, bounded delay until they are
 * cancelled or their client is closed. (G9)
 */
public final class LockBackendException extends LockException {
    private static final long serialVersionUID = 1L;

    private final Kind kind;

    /** The kind of a failure, which tells whether a retry can help and whether the call may have taken effect. */
    public enum Kind {
        /**
         * The call had no effect, and fails until the cause is repaired, such as a wrong type or a missing permission.
         */
        PERMANENT,
        /**
         * The call had no effect and may succeed later. For example, the server is loading, read-only or out of memory.
         */
        TRANSIENT,
        /** No reply arrived, so the call may have taken effect. The same call may succeed later. */
        UNKNOWN
    }

    /**
     * Creates the exception.
     *
     * @param lockName the lock name, or an empty string for a call without a lock, such as a connect
     * @param kind the kind of the failure
     * @param message a description of the failure, with the relevant values
     * @param cause the driver's exception, or null if there is none
     */
    public LockBackendException(String lockName, Kind kind, String message, @Nullable Throwable cause) {
        super(lockName, lockName.isEmpty() ? message : "lock '" + lockName + "': " + message, cause);
        this.kind = kind;
    }

    private LockBackendException(LockBackendException refusal) {
        super(refusal.lockName(), String.valueOf(refusal.getMessage()), refusal.getCause());
        this.kind = Kind.UNKNOWN;
    }

    /**
     * {@return this failure with the kind {@link Kind#UNKNOWN}} A backend reports it if an earlier request of the same
     * call may have taken effect.
     */
    public LockBackendException asUnknown() {
        return isOutcomeUnknown() ? this : new LockBackendException(this);
    }

    /** {@return the kind of the failure} */
    public Kind kind() {
        return kind;
    }

    /** {@return whether the same call may succeed later} */
    public boolean isTransient() {
        return kind != Kind.PERMANENT;
    }

    /** {@return whether the call may have taken effect despite the failure} */
    public boolean isOutcomeUnknown() {
        return kind == Kind.UNKNOWN;
    }
}
