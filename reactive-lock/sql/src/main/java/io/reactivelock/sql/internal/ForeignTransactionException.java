package io.reactivelock.sql.internal;

/**
 * Signals that a borrowed connection already had an open transaction. A pool hands out such a connection if its
 * previous borrower left the transaction open, for example by cancelling during {@code BEGIN}. The connection is closed
 * without a commit, so the library's statement on it has no effect. A guard that has borrowed the connection itself
 * retries on another one, whereas a backend fails the call. Both translate this signal, so it has no stack trace.
 */
public final class ForeignTransactionException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ForeignTransactionException() {
        super("the connection already has an open transaction", null, false, false);
    }
}
