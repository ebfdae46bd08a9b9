package io.reactivelock.internal;

import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Counts the locks, attempts and releases that a closing client must wait for. (C7) */
final class PendingWork {
    private final AtomicLong count = new AtomicLong();
    private final Sinks.Empty<Void> idle = Sinks.empty();
    private volatile boolean awaited;

    void enter() {
        count.incrementAndGet();
    }

    void exit() {
        if (count.decrementAndGet() == 0 && awaited) {
            idle.tryEmitEmpty();
        }
    }

    long count() {
        return count.get();
    }

    /** Completes when the count is zero. Work that continues in another task must enter again before it exits. */
    Mono<Void> whenIdle() {
        return Mono.defer(() -> {
            awaited = true;
            if (count.get() == 0) {
                idle.tryEmitEmpty();
            }
            return idle.asMono();
        });
    }
}
