package io.reactivelock.spring.internal.pools;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** Protects operations on a connection from cancellation, which would leave its state unknown. */
public final class Uncancelled {
    private Uncancelled() {}

    /**
     * Emits the result of the steps. After a cancellation, the steps run to completion and their result is undone.
     * Errors from {@code undo} are ignored, because no subscriber is left to receive them.
     */
    public static <T> Mono<T> orUndo(Mono<T> steps, Function<T, Publisher<Void>> undo) {
        return Mono.deferContextual(context -> {
            AtomicBoolean isTaken = new AtomicBoolean(); // by the subscriber or by its cancellation
            Mono<T> ready = steps.cache();
            // Spring treats an empty completion as success, so emit no signal if the cancellation wins the race.
            return ready.flatMap(result -> isTaken.compareAndSet(false, true) ? Mono.just(result) : Mono.<T>never())
                    .doOnCancel(() -> {
                        if (isTaken.compareAndSet(false, true)) {
                            ready.flatMap(result -> Mono.from(undo.apply(result)))
                                    .onErrorComplete()
                                    .contextWrite(context)
                                    .subscribe();
                        }
                    });
        });
    }
}
