package io.reactivelock.spring.internal.transaction;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Lets a reactive transaction wait for one lock at a time, so that a {@code flatMap} over sorted names takes them in that
 * order. A call leaves the order after half of its wait time, and keeps the rest for its own lock. Thread-safe. (A23)
 */
final class WaitOrder {
    /** Completes when all the waits that have begun so far have ended. */
    private final AtomicReference<CompletableFuture<?>> waits =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    /** Takes the next place in the order now, so the caller must subscribe to the result at once. */
    Mono<Lease> acquire(LockClient client, LockRequest request) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<?> earlier = waits.getAndSet(own);
        Scheduler clock = client.options().scheduler().orElseGet(Schedulers::parallel);
        Duration half = request.waitTime().dividedBy(2);
        Mono<Lease> acquire = earlier.isDone()
                ? client.acquire(request)
                : Mono.fromFuture(earlier, true)
                        .timeout(half, Mono.empty(), clock)
                        .thenReturn(request.waitTime())
                        .timed(clock)
                        .map(wait -> wait.get().minus(Collections.min(List.of(wait.elapsed(), half))))
                        .flatMap(left -> client.acquire(request.waitTime(left)));
        return acquire.doFinally(_ -> {
            var _ = earlier.thenRun(() -> own.complete(true)); // a cancelled call lets no later one overtake
        });
    }
}
