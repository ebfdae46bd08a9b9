package io.reactivelock.spring.client;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import reactor.core.publisher.Mono;

/**
 * Stands in for the guard of a primary R2DBC pool whose database has none. R2DBC pools see only the leases that a guard
 * has fenced, so this one marks them and sends nothing. Each pool then advances its own fence, or rejects writes. (E23)
 */
record PoolsOnlyGuard(FencingGuardOptions options) implements FencingGuard {
    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        return Mono.fromRunnable(() -> KnownTokens.track(token).advanceIn(this, "", options));
    }
}
