package io.reactivelock.fencing.r2dbc;

import reactor.core.publisher.Mono;

/** A connection of a {@link GuardSubject}. */
public interface GuardSession {
    /** Begins a transaction through the driver's API. */
    Mono<Void> begin();

    /** Commits through the driver's API. */
    Mono<Void> commit();

    /** Rolls back through the driver's API. */
    Mono<Void> rollback();

    /** Runs one statement. */
    Mono<Void> run(String sql, Object... parameters);

    /** Returns the single value of a query. */
    Mono<String> text(String sql);

    default Mono<Long> number(String sql) {
        return text(sql).map(Long::valueOf);
    }

    /** Tells whether a guard that now asks about the connection of its work would learn that the server closed it. */
    Mono<Boolean> showsItsClose();

    /** Returns the connection behind a proxy, as a transaction manager hands it out. */
    GuardSession wrapped();

    /** Closes the connection, or returns it to its pool. */
    Mono<Void> close();
}
