package io.reactivelock.sql.internal;

import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** A queue of steps that run one after another. Thread-safe. */
public final class SerialQueue {
    private final AtomicReference<Mono<Void>> last = new AtomicReference<>(Mono.empty());

    /** Subscribes to the step after all earlier ones have ended. A cancel gives up its place. */
    public <T> Mono<T> enqueue(Mono<T> step) {
        return Mono.defer(() -> {
            Sinks.Empty<Void> turn = Sinks.empty();
            Mono<Void> earlier = last.getAndSet(turn.asMono());
            return earlier.then(step).doFinally(end -> earlier.subscribe(null, null, turn::tryEmitEmpty));
        });
    }
}
