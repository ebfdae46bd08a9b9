package io.reactivelock.sql.internal;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The failures that the lock backends for PostgreSQL and MySQL report alike. */
public final class SqlLockErrors {
    public static final String ENDLESS = "the lock's row was edited and never expires; reset its held_until";
    public static final String OPEN_TRANSACTION = "the pool returned a connection on which the application has left a"
            + " transaction open; commit or roll back before you close a connection";
    public static final String STAND_IN_BUSY =
            "an earlier revocation of this holder has not ended yet; revoke the lock again";

    private SqlLockErrors() {}

    /** Classifies a failure that {@link BackendConnections} has detected itself, and returns null for any other. */
    public static @Nullable LockBackendException ofCall(String server, String what, Throwable error, Duration timeout) {
        if (error instanceof NoConnectionException && error.getCause() == null) {
            String message = "no connection to " + server + " within " + Texts.duration(timeout)
                    + "; the pool is exhausted, or the server does not answer; enlarge the pool, or check the server";
            return new LockBackendException(what, Kind.TRANSIENT, message, null);
        }
        if (error instanceof TimeoutException) {
            String message = "no reply from " + server + " within " + Texts.duration(timeout)
                    + "; check the server and the network";
            return new LockBackendException(what, Kind.UNKNOWN, message, null);
        }
        // The connection is closed without a commit, so the statement had no effect.
        return error instanceof ForeignTransactionException
                ? new LockBackendException(what, Kind.TRANSIENT, OPEN_TRANSACTION, null)
                : null;
    }

    public static LockBackendException endless(String what) {
        return new LockBackendException(what, Kind.PERMANENT, ENDLESS, null);
    }

    /** Adds the driver's message to a hint. */
    public static LockBackendException failed(String what, Kind kind, String hint, Throwable error) {
        return new LockBackendException(what, kind, hint + " (" + SqlValues.quote(error) + ")", error);
    }
}
