package io.reactivelock.fencing.r2dbc;

import reactor.core.publisher.Mono;

/** A connection of a {@link GuardSubject}. */
public interface GuardSession {
    /** Begins by the means of the driver. */
    Mono<Void> begin();

    /** Commits by the means of the driver. */
    Mono<Void> commit();

    /** Rolls back by the means of the driver. */
    Mono<Void> rollback();

    /** Runs one statement. */
    Mono<Void> run(String sql, Object... parameters);

    /** Returns the one value of a query. */
    Mono<String> text(String sql);

    default Mono<Long> number(String sql) {
        return text(sql).map(Long::valueOf);
    }

    /** Returns the connection behind a proxy, as a transaction manager hands it out. */
    GuardSession wrapped();

    /** Gives it back. */
    Mono<Void> close();
}
