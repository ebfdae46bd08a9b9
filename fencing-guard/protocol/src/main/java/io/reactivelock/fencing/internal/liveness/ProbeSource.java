package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.postgresql.FenceErrors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A driver's way to a second connection, and its reading of errors. This is all that the detector needs of a pool.
 *
 * @param <C> the driver's type of a connection
 */
public interface ProbeSource<C> {

    /** Opens a connection outside the pool if it can, and borrows one otherwise. The protocol never cancels the request. */
    Mono<SqlSession<C>> connectOutsidePool();

    /** Returns the application's pool, which is the same object for all guards and tools on it. */
    Object source();

    /** Returns the SQLSTATE of an error, as {@link FenceErrors.SqlState} defines it. */
    @Nullable
    String state(Throwable error);

    /** Returns the server's number of an error, for a dialect that reads numbers instead of SQLSTATEs. */
    int number(Throwable error);
}
