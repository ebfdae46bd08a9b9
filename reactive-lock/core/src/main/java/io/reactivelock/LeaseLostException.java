package io.reactivelock;

import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.tokens.TurnLossCause;

/**
 * An exception for a lease that was lost while the work ran. The work was cancelled, but its earlier effects remain.
 * Writes through a fencing guard were accepted only before a later holder advanced the fence.
 */
public final class LeaseLostException extends LockException {
    private static final long serialVersionUID = 1L;

    private final transient LeaseLoss loss;

    /**
     * Creates the exception. Intended for adapters and for tests of error handling.
     *
     * @param loss the details of the loss
     */
    public LeaseLostException(LeaseLoss loss) {
        super(loss.name(), message(loss), loss.cause());
        this.loss = loss;
    }

    private static String message(LeaseLoss loss) {
        if (loss.cause() instanceof TurnLossCause cause) {
            return "nested lease of lock '" + loss.name() + "' lost: " + cause.getMessage();
        }
        return "lease of lock '" + loss.name() + "' lost (" + loss.reason() + "), noticed "
                + Texts.duration(loss.noticedAfter()) + " after its validity ended; " + advice(loss.reason());
    }

    private static String advice(LeaseLoss.Reason reason) {
        return switch (reason) {
            case EXPIRED -> "it was not renewed in time, so look for an outage or a pause, or raise leaseTime";
            case TAKEN -> "the store no longer has it, so look for a failover, an eviction or a revocation";
            case SUSPENDED -> "the wall clock jumped ahead, so look for a suspended machine or a clock step";
            case MAX_HOLD -> "the work outlasted maxHold, so shorten the work, or raise maxHold";
            case DISPOSED -> "its client was closed, so let the work end before you close the client";
        };
    }

    /** {@return why and when the lease was lost} */
    public LeaseLoss loss() {
        return loss;
    }
}
