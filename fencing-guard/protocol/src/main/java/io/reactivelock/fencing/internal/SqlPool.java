package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.FencingGuardOptions;
import reactor.core.publisher.Mono;

/**
 * A driver's source of sessions.
 *
 * @param <C> the driver's type of a connection
 */
public interface SqlPool<C> extends ProbeSource<C> {
    /** Returns the dialect of the database behind this pool. */
    Dialect dialect(FencingGuardOptions options);

    /** Borrows a connection for each subscription. The protocol never cancels the request. */
    Mono<SqlSession<C>> borrow();

    /** Returns a session on a caller's connection. The protocol never closes it. */
    SqlSession<C> ofCaller(C connection);
}
