package io.reactivelock.shared.internal.tokens;

import org.jspecify.annotations.Nullable;

/**
 * The cause of a loss that concerns only a re-entry: the enclosing lease was released while it ran, or an earlier write
 * has an unknown outcome. Such a loss has the reason {@code EXPIRED}, although nothing has expired. This exception's
 * message replaces the standard advice for the loss, because a new {@code LeaseLoss.Reason} would break exhaustive
 * switches in applications.
 */
public final class TurnLossCause extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public TurnLossCause(String advice, @Nullable Throwable cause) {
        super(advice, cause);
    }
}
