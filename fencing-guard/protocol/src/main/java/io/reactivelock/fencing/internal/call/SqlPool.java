package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.liveness.ProbeSource;
import io.reactivelock.fencing.internal.session.SqlSession;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Adapts a driver's connection pool for {@link CallRunner}, which calls it from any thread. R2DBC, JDBC and Vert.x each
 * implement it.
 *
 * @param <C> the driver's type of a connection
 */
public interface SqlPool<C> extends ProbeSource<C> {
    /** Creates a dialect for the database behind this pool. */
    Dialect dialect(FencingGuardOptions options);

    /**
     * Borrows a connection for each subscription. The protocol never cancels the request, but it sends the
     * {@code Withdrawal} in its Context when the call has ended.
     */
    Mono<SqlSession<C>> borrow();

    /**
     * Returns the borrow requests with which dead-connection detection validates idle connections. There is one for
     * each group, because a Vert.x pool keeps the connections of each event loop apart.
     */
    default List<Mono<SqlSession<C>>> borrowFromEachGroup() {
        return List.of(Mono.defer(this::borrow));
    }

    /**
     * Opens a connection that no borrower has changed, with the pool's settings for the schema. Fails with an
     * {@link UnsupportedOperationException} if that is impossible with this pool.
     */
    default Mono<SqlSession<C>> connectFresh() {
        return Mono.error(UnsupportedOperationException::new);
    }

    /** Returns false if the pool is known to run no code of the application at a checkout. */
    default boolean maySelectSchema() {
        return true;
    }

    /** Returns whether a connection from {@link #connectSpare} would certainly lead to the pool's database. */
    default boolean hasSpares() {
        return !maySelectSchema();
    }

    /** Opens a connection for {@code SpareSessions}, and fails like {@link #connectFresh}. */
    default Mono<SqlSession<C>> connectSpare() {
        return connectFresh();
    }

    /** Returns a session on a caller's connection. The protocol never closes it. */
    SqlSession<C> ofCaller(C connection);
}
