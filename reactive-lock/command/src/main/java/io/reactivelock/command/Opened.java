package io.reactivelock.command;

import reactor.core.publisher.Mono;

/**
 * A backend or guard, with the steps that its driver needs.
 *
 * @param createSchema creates the tables, if the store has any
 * @param close frees all connections and threads
 */
record Opened<T>(T value, Mono<Void> createSchema, Mono<Void> close) {}
