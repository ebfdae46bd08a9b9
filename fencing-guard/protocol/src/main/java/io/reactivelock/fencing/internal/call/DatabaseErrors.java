package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;

/**
 * Classifies the errors of one database, and translates them into the guard's exceptions. A method that returns
 * {@code Throwable} returns the error itself if it has no translation for it. A {@code description} names the operation
 * in error messages. Thread-safe.
 */
public interface DatabaseErrors {
    /** Translates a failure to get a connection. */
    FencingException ofConnecting(String description, Throwable error);

    /** Translates the error of the guard's own statement. Every database error becomes a guard exception. */
    Throwable translateGuardError(String description, Stage stage, Throwable error);

    /** Translates the error of a user's statement, if it concerns the fence, the transaction or the connection. */
    Throwable translateUserError(String description, Stage stage, Throwable error);

    /** Returns whether a connection must be closed after an error, so that no later borrower gets it. */
    boolean endsConnection(Throwable error);

    /** Returns whether the connection or a reply was lost. */
    boolean isLost(Throwable error);

    /** Returns whether an error reports a transaction that the guard did not begin. PostgreSQL has no such error. */
    default boolean isForeignTransaction(Throwable error) {
        return false;
    }

    /** Returns whether a driver's error means that the session has not found one of the guard's tables or routines. */
    boolean lacksGuard(Throwable error);

    /** Returns whether a driver's error reports a missing privilege. */
    boolean lacksPrivilege(Throwable error);

    /** Returns whether a driver's error reports that a statement has waited for a lock until the lock timeout. */
    boolean isLockTimeout(Throwable error);

    /**
     * Translates the lock timeout of a statement that waits only for a fence, and names the cause. Call it before
     * {@link #translateGuardError}.
     */
    default Throwable ofFence(String description, Throwable error) {
        String message = description + ": an earlier holder's transaction is still open on this resource; try again ("
                + error.getMessage() + ")";
        return isLockTimeout(error) ? new FencingGuardException(Kind.TRANSIENT, message, error) : error;
    }

    /** Translates the lock timeout of an operation id's insert. Call it before {@link #translateGuardError}. */
    default Throwable ofOperation(String description, Throwable error) {
        return isLockTimeout(error) ? FencingGuardException.stillRunning(description, error) : error;
    }
}
