package io.reactivelock.sql.internal;

/**
 * A signal that a connection arrived with an open transaction. A pool hands out such a connection if its previous user
 * cancelled during BEGIN. The connection is closed without a commit, so a statement on it has no effect.
 */
public final class ForeignTransactionException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ForeignTransactionException() {
        super("the connection already has an open transaction", null, false, false);
    }
}
