package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.postgresql.FenceErrors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The part of a driver's pool that {@link SessionActivityProbe} needs: it opens a second connection, and reads the
 * codes of the driver's errors. Any thread may call it.
 *
 * @param <C> the driver's type of a connection
 */
public interface ProbeSource<C> {

    /**
     * Opens a connection outside the pool if it can, and borrows one otherwise. The protocol never cancels the request.
     */
    Mono<SqlSession<C>> connectOutsidePool();

    /**
     * Returns the application's pool, which is the same object for all guards and helpers, such as {@code Once}, that
     * use it.
     */
    Object source();

    /** Returns the SQLSTATE of an error, as {@link FenceErrors.SqlState} defines it. */
    @Nullable
    String state(Throwable error);

    /** Returns the vendor error code, which the MySQL dialect uses instead of the SQLSTATE. */
    int number(Throwable error);
}
