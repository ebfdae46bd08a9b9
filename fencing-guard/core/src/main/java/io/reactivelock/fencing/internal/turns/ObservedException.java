package io.reactivelock.fencing.internal.turns;

import org.jspecify.annotations.Nullable;

/** An error that {@link GuardObservation} reports only once, even if it ends several nested calls. */
public abstract class ObservedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private transient boolean isReported;

    protected ObservedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns true on the first call only. */
    final synchronized boolean isNew() {
        boolean first = !isReported;
        isReported = true;
        return first;
    }
}
