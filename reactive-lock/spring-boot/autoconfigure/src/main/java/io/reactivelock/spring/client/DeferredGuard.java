package io.reactivelock.spring.client;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import reactor.core.publisher.Mono;

/**
 * Gives {@code LockOperations} access to the auto-configured guard without requesting its bean, which would create
 * the schema in an application that uses no fencing. Without a guard, no resource has a fence.
 */
record DeferredGuard(Mono<FencingGuard> ifUsed, FencingGuardOptions options) implements FencingGuard {
    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        return ifUsed.single().flatMap(guard -> guard.advance(resource, token));
    }

    @Override
    public Mono<Boolean> fenceOff(String resource, long upTo) {
        return ifUsed.map(guard -> guard.fenceOff(resource, upTo))
                .defaultIfEmpty(Mono.just(false))
                .flatMap(fenced -> fenced);
    }

    @Override
    public Mono<FencingToken> highestToken(String resource) {
        return ifUsed.flatMap(guard -> guard.highestToken(resource));
    }
}
