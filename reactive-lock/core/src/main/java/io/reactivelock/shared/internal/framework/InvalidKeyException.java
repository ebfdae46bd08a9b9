package io.reactivelock.shared.internal.framework;

/** Thrown if a value cannot become a lock name. The value usually comes from a request, so HTTP reports status 400. */
public final class InvalidKeyException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    public InvalidKeyException(String message) {
        super(message);
    }
}
