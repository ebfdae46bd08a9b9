package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.FenceErrors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A driver's source of sessions, and its reading of errors.
 *
 * @param <C> the driver's type of a connection
 */
public interface SqlPool<C> {
    /** Returns the dialect of the database behind this pool. */
    Dialect dialect(FencingGuardOptions options);

    /** Borrows a connection for each subscription. The protocol never cancels the request. */
    Mono<SqlSession<C>> borrow();

    /** Returns a session on a caller's connection. The protocol never closes it. */
    SqlSession<C> ofCaller(C connection);

    /** Returns the SQLSTATE of an error, as {@link FenceErrors.SqlState} defines it. */
    @Nullable
    String state(Throwable error);

    /** Returns the server's number of an error, for a dialect that reads numbers instead of SQLSTATEs. */
    int number(Throwable error);
}
