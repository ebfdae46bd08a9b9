package io.reactivelock.spring.client;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import reactor.core.publisher.Mono;

/**
 * An operator's access to the auto-configured guard. Requesting the guard's bean would make it count as used, and the
 * locked methods of an application without its schema would fail. Without a used guard, no resource has a fence.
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
