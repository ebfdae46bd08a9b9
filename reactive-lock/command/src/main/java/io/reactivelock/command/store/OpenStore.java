package io.reactivelock.command.store;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * A backend or guard, with the steps that its driver needs.
 *
 * @param createSchema creates the tables, if the store has any
 * @param close frees all connections and threads
 */
public record OpenStore<T>(T value, Mono<Void> createSchema, Mono<Void> close) {
    /** The command deletes no fences, because it does not know the cleanup age of the database's owner. */
    static final FencingGuardOptions GUARD_OPTIONS =
            FencingGuardOptions.defaults().cleanupAge(Duration.ZERO);

    /** Closes the backend before its client. */
    static OpenStore<LockBackend> of(LockBackend backend, Mono<Void> createSchema, Mono<Void> closeClient) {
        return new OpenStore<>(backend, createSchema, Mono.defer(backend::close).then(closeClient));
    }

    static OpenStore<LockBackend> withoutSchema(LockBackend backend, Mono<Void> closeClient) {
        return of(backend, Mono.empty(), closeClient);
    }
}
