package io.reactivelock.chaos;

import java.util.List;
import reactor.core.publisher.Mono;

/** A connection of either driver, or a pool. */
interface Statements {
    /** Sends the statement at the subscription, and emits the number of written rows. */
    Mono<Long> execute(String sql, List<Object> parameters);
}
