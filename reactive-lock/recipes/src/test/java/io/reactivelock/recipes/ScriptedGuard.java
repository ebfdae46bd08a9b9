package io.reactivelock.recipes;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.tokens.TokenFloors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A guard for virtual time, with one fence for all resources. */
final class ScriptedGuard implements FencingGuard {
    /** The tokens of each accepted call. */
    final List<Map<String, FencingToken>> advances = new ArrayList<>();

    long fence;

    /** How each advance fails, or null while the storage is up. */
    FencingGuardException.@Nullable Kind outage;

    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        return advance(Map.of(resource, token));
    }

    @Override
    public Mono<Void> advance(Map<String, FencingToken> tokens) {
        return Mono.fromRunnable(() -> {
            if (outage != null) {
                throw new FencingGuardException(outage, "the storage is down", null);
            }
            tokens.forEach((resource, token) -> {
                if (token.value() <= fence) {
                    TokenFloors.refused(tokens, resource, fence);
                    throw new StaleTokenException(resource, token.value(), fence, null);
                }
            });
            advances.add(tokens);
        });
    }

    @Override
    public FencingGuardOptions options() {
        return FencingGuardOptions.defaults();
    }
}
