package io.reactivelock.sql.internal;

import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Runs {@code Mono}s one at a time in subscription order, without blocking. It serialises the statements on a {@link
 * DedicatedConnection}, and paces the interrupts of abandoned statements. This class is thread-safe. A task that had to
 * wait starts on the thread that finished its predecessor.
 */
public final class SerialQueue {
    private final AtomicReference<Mono<Void>> tail = new AtomicReference<>(Mono.empty());

    /**
     * Subscribes to the task after all earlier tasks have terminated. If a waiting task is cancelled, it never runs,
     * and its successors still wait for the earlier tasks. If a running task is cancelled, the next one starts at once.
     * A task's error does not affect its successors.
     */
    public <T> Mono<T> enqueue(Mono<T> task) {
        return Mono.defer(() -> {
            Sinks.Empty<Void> done = Sinks.empty();
            Mono<Void> previous = tail.getAndSet(done.asMono());
            return previous.then(task).doFinally(end -> previous.subscribe(null, null, done::tryEmitEmpty));
        });
    }
}
