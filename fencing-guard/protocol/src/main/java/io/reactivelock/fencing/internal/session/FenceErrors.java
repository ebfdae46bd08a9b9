package io.reactivelock.fencing.internal.session;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.Texts;

/** The guard's exceptions that are the same on every database. Each dialect translates its database's errors. */
public final class FenceErrors {
    /** The SQLSTATE for a lost connection or a missing reply. */
    public static final String LOST = "08006";

    private FenceErrors() {}

    /** The stage of an operation at which the connection failed. */
    public enum Stage {
        /** No connection was obtained, so nothing was sent. */
        CONNECT,
        /** A transaction was open. It rolls back when the connection ends. */
        OPEN,
        /** A commit or an auto-commit statement was sent. */
        COMMIT
    }

    /**
     * Creates the exception for a timeout while waiting for a connection.
     *
     * @param what the description of the operation
     * @param options the options with the reply timeout
     * @return the guard's exception
     */
    public static FencingGuardException noConnection(String what, FencingGuardOptions options) {
        return new FencingGuardException(
                Kind.TRANSIENT,
                what + ": no connection within " + Texts.duration(options.replyTimeout())
                        + "; enlarge the pool if it is exhausted, or check the server. For a batch of locked calls,"
                        + " limit the concurrency of flatMap to about the pool's size",
                null);
    }

    /**
     * Creates the exception for a check in auto-commit, where the row lock would end with the statement.
     *
     * @param what the description of the operation
     * @return the guard's exception
     */
    public static FencingGuardException autoCommit(String what) {
        return new FencingGuardException(
                Kind.PERMANENT, what + ": the connection is in auto-commit; begin a transaction", null);
    }

    /**
     * Creates the exception for work that committed or rolled back the guard's transaction.
     *
     * @param what the description of the operation
     * @return the guard's exception
     */
    public static FencingGuardException transactionEnded(String what) {
        return FailureReason.TRANSACTION_ENDED_BY_WORK.attachTo(new FencingGuardException(
                Kind.PERMANENT,
                what + ": the work ended the transaction itself, so its later writes were not guarded"
                        + "; leave COMMIT and ROLLBACK to the guard",
                null));
    }

    /**
     * Creates the exception for a connection with an open transaction that the guard did not begin and must not commit.
     *
     * @param what the description of the operation
     * @return the guard's exception
     */
    public static FencingGuardException transactionOpen(String what) {
        return new FencingGuardException(
                Kind.PERMANENT,
                what + ": the connection already has an open transaction, which the guard must not commit;"
                        + " use check() in a transaction of your own",
                null);
    }

    /**
     * Creates the exception for a connection that closed before the commit was sent.
     *
     * @param what the description of the operation
     * @return the guard's exception
     */
    public static FencingGuardException closedBeforeCommit(String what) {
        return new FencingGuardException(Kind.TRANSIENT, what + ": connection lost before the commit; try again", null);
    }
}
