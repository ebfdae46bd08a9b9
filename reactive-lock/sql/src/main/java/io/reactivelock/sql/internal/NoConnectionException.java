package io.reactivelock.sql.internal;

import org.jspecify.annotations.Nullable;

/**
 * Signals that a call could not get a connection, and therefore sent nothing. The cause is null after the library's own
 * timeout. Otherwise it is the error of the pool or driver, or reports another reason, such as a closed backend. The
 * backends and guards translate this signal, so it has no stack trace.
 */
public final class NoConnectionException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NoConnectionException(@Nullable Throwable cause) {
        super("no connection", cause, false, false);
    }
}
