package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingException;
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
    boolean isForeignTransaction(Throwable error);

    /** Returns whether a driver's error means that the session has not found one of the guard's tables or routines. */
    boolean lacksGuard(Throwable error);
}
