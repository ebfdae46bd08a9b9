package io.reactivelock.shared.internal;

import org.jspecify.annotations.Nullable;

/**
 * The cause of a loss that concerns only a re-entry. A further {@code LeaseLoss.Reason} would break each exhaustive
 * switch of an application, so this message replaces the advice of the reason.
 */
public final class TurnLossCause extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public TurnLossCause(String advice, @Nullable Throwable cause) {
        super(advice, cause);
    }
}
