package io.reactivelock;

import io.reactivelock.shared.internal.Texts;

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
        super(
                loss.name(),
                "lease of lock '" + loss.name() + "' lost (" + loss.reason() + "), noticed "
                        + Texts.duration(loss.noticedAfter()) + " after its validity ended",
                loss.cause());
        this.loss = loss;
    }

    /** {@return why and when the lease was lost} */
    public LeaseLoss loss() {
        return loss;
    }
}
