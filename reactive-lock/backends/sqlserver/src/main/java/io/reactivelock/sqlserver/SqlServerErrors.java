package io.reactivelock.sqlserver;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.sql.internal.SqlServerFailure;

/** Translates the errors of SQL Server and its driver for the lock client. */
final class SqlServerErrors {
    private static final int READ_ONLY_DATABASE = 3906;

    private SqlServerErrors() {}

    /** Returns the error that a write would get, for a read that has reached a replica. */
    static R2dbcException readOnly(String database) {
        return new R2dbcTransientResourceException(
                "the database " + database + " is read-only; connect to the primary", null, READ_ONLY_DATABASE);
    }

    static LockBackendException of(String lockName, Throwable failure) {
        return failure instanceof LockBackendException known
                ? known
                : new LockBackendException(lockName, kind(failure), "SQL Server: " + failure.getMessage(), failure);
    }

    private static Kind kind(Throwable failure) {
        return switch (SqlServerFailure.of(failure)) {
            case PERMANENT -> Kind.PERMANENT;
            case TRANSIENT, NOT_PRIMARY -> Kind.TRANSIENT;
            case UNKNOWN -> Kind.UNKNOWN;
        };
    }
}
