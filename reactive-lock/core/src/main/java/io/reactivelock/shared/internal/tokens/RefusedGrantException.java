package io.reactivelock.shared.internal.tokens;

/**
 * Tells {@code withLock} that a guard has refused the token before any work began, so that it calls
 * {@link RefusableLease#dropMinimumHold}. An error reaches the engine through every adapter, also through one that
 * hides the engine's lease. (D4)
 */
public abstract class RefusedGrantException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    protected RefusedGrantException(Throwable refusal) {
        super(refusal.getMessage(), refusal, false, false);
    }
}
