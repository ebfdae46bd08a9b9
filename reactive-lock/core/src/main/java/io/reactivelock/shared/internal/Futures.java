package io.reactivelock.shared.internal;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** Adapts the futures of calls that continue after their subscriber has cancelled. */
public final class Futures {
    private Futures() {}

    /**
     * Emits the outcome of a future, and never cancels it. A failure after the subscriber has cancelled is ignored,
     * whereas {@link Mono#fromFuture} would log it as a dropped error.
     */
    public static <T> Mono<T> observe(Supplier<? extends CompletableFuture<? extends T>> call) {
        return Mono.defer(() -> {
            CompletableFuture<? extends T> future = call.get();
            Mono<T> outcome = Mono.fromFuture(future, true);
            return future.isDone()
                    ? outcome
                    : Mono.fromFuture(future.handle((value, error) -> true), true)
                            .flatMap(isDone -> outcome);
        });
    }
}
