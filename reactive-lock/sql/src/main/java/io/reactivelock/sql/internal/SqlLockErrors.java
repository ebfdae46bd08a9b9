package io.reactivelock.sql.internal;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;

/** The failures that the lock backends for PostgreSQL and MySQL report alike. */
public final class SqlLockErrors {
    public static final String ENDLESS = "the lock's row was edited and never expires; reset its held_until";
    public static final String OPEN_TRANSACTION = "the pool returned a connection on which the application has left a"
            + " transaction open; commit or roll back before you close a connection";
    public static final String STAND_IN_BUSY =
            "an earlier revocation of this holder has not ended yet; revoke the lock again";

    private SqlLockErrors() {}

    public static LockBackendException endless(String what) {
        return new LockBackendException(what, Kind.PERMANENT, ENDLESS, null);
    }

    /** Adds the driver's message to a hint. */
    public static LockBackendException failed(String what, Kind kind, String hint, Throwable error) {
        return new LockBackendException(what, kind, hint + " (" + SqlValues.quote(error) + ")", error);
    }
}
