package io.reactivelock.pgguard.reactor;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.vertx.core.Future;
import java.util.Objects;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/**
 * A {@link VertxFencingGuard} as a {@link FencingGuard}, so that a revocation can fence the holder off without R2DBC.
 * Thread-safe.
 *
 * <pre>{@code
 * LockOperations operations = LockOperations.create(backend).guard(ReactorFencingGuard.of(guard));
 * }</pre>
 *
 * <p>Each subscription makes one call of the Vert.x guard, and signals its result or its error on a Vert.x context.
 * Cancelling only stops the wait. An invalid resource or token fails the subscription.
 */
public final class ReactorFencingGuard implements FencingGuard {
    private final VertxFencingGuard guard;

    private ReactorFencingGuard(VertxFencingGuard guard) {
        this.guard = guard;
    }

    /**
     * Adapts a guard.
     *
     * @param guard the guard through which the holders write
     * @return a view of the same fences
     */
    public static FencingGuard of(VertxFencingGuard guard) {
        return new ReactorFencingGuard(Objects.requireNonNull(guard, "guard"));
    }

    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        return call(() -> guard.advance(resource, token));
    }

    @Override
    public Mono<Boolean> fenceOff(String resource, long upTo) {
        return call(() -> guard.fenceOff(resource, upTo));
    }

    @Override
    public Mono<FencingToken> highestToken(String resource) {
        return call(() -> guard.highestToken(resource)).flatMap(Mono::justOrEmpty);
    }

    @Override
    public FencingGuardOptions options() {
        return guard.options();
    }

    private static <T> Mono<T> call(Supplier<Future<T>> request) {
        return Mono.fromFuture(() -> request.get().toCompletionStage().toCompletableFuture(), true);
    }
}
