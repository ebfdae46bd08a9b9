package io.reactivelock.shared.internal;

import org.jspecify.annotations.Nullable;

/**
 * The cause of a loss that concerns only a re-entry. Its message replaces the standard advice for the loss, because a
 * new {@code LeaseLoss.Reason} would break exhaustive switches in applications.
 */
public final class TurnLossCause extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public TurnLossCause(String advice, @Nullable Throwable cause) {
        super(advice, cause);
    }
}
