package io.reactivelock.shared.internal;

import java.util.Arrays;

/**
 * The reason of a failure, for another module that acts on it. A message is written for people and may change, so no
 * code searches it. The public exceptions are final and their causes belong to the drivers, so a reason travels as a
 * suppressed exception. One failure can have several.
 */
public enum FailureReason {
    /** The guard's table of fences is missing. */
    SCHEMA_ABSENT,
    /** Another table or routine of the guard is missing. {@code verifySchema} has then found the table of fences. */
    SCHEMA_INCOMPLETE,
    /** A trigger on PostgreSQL's table of fences is disabled or missing. The script restores it. */
    FENCE_TRIGGERS_OFF,
    /** The triggers of an enforced table on MySQL fail every write. Only {@code enforce} repairs them. */
    ENFORCED_TRIGGERS_BROKEN,
    /** The sessions of one pool lead to several guards, or it is unknown which guard is the application's. */
    SEVERAL_GUARDS,
    /** The failed call was to create a schema. */
    SCHEMA_NOT_CREATED,
    /** An earlier statement has failed, and the server accepts no further one in that transaction. */
    TRANSACTION_ABORTED,
    /** The user's work has ended the guard's transaction, or has tried to. */
    TRANSACTION_ENDED_BY_WORK,
    /** A commit has failed with the driver's own exception, and may still have taken effect. */
    OUTCOME_UNKNOWN,

    /** The result of an operation does not fit its column. */
    RESULT_TOO_LONG;

    /** Attaches this reason to a failure, and returns that failure. */
    public <E extends Throwable> E attachTo(E failure) {
        if (!isOf(failure)) {
            failure.addSuppressed(new Mark(this));
        }
        return failure;
    }

    /** Tells whether a failure itself has this reason. Its causes do not count. */
    public boolean isOf(Throwable failure) {
        return Arrays.stream(failure.getSuppressed()).anyMatch(one -> one instanceof Mark mark && mark.reason == this);
    }

    private static final class Mark extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final FailureReason reason;

        Mark(FailureReason reason) {
            super(reason.name(), null, false, false);
            this.reason = reason;
        }
    }
}
