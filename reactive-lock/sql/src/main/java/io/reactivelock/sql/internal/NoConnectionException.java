package io.reactivelock.sql.internal;

import org.jspecify.annotations.Nullable;

/** A signal that a call got no connection, and sent nothing. The cause is the factory's error, or null on a timeout. */
public final class NoConnectionException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NoConnectionException(@Nullable Throwable cause) {
        super("no connection", cause, false, false);
    }
}
