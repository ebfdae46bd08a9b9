package io.reactivelock.command;

import io.reactivelock.spi.LockBackend;
import reactor.core.publisher.Mono;

/**
 * A backend or guard, with the steps that its driver needs.
 *
 * @param createSchema creates the tables, if the store has any
 * @param close frees all connections and threads
 */
record Opened<T>(T value, Mono<Void> createSchema, Mono<Void> close) {
    /** Closes the backend before its client. */
    static Opened<LockBackend> of(LockBackend backend, Mono<Void> createSchema, Mono<Void> closeClient) {
        return new Opened<>(backend, createSchema, Mono.defer(backend::close).then(closeClient));
    }

    static Opened<LockBackend> withoutSchema(LockBackend backend, Mono<Void> closeClient) {
        return of(backend, Mono.empty(), closeClient);
    }
}
