package io.reactivelock.shared.internal.framework;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.retry.Retry;

/**
 * Runs the steps that set up a schema until they have succeeded once. Concurrent subscribers share one attempt, which
 * none of them can cancel, so that callers with a short timeout cannot keep it from finishing. Thread-safe.
 */
public final class SchemaSetUp {
    private final Mono<Void> steps;
    private final AtomicReference<@Nullable Attempt> current = new AtomicReference<>();

    public SchemaSetUp(Mono<Void> steps) {
        this.steps = steps;
    }

    /** Returns the back-off of a setup that is repeated in the background until it succeeds or finds a mistake. */
    public static Retry untilSetUp(Predicate<Throwable> isFatal) {
        return Retry.backoff(Long.MAX_VALUE, Duration.ofSeconds(1))
                .maxBackoff(Duration.ofSeconds(30))
                .filter(isFatal.negate());
    }

    public Mono<Void> run() {
        return Mono.defer(() -> {
            Attempt known = current.get();
            if (known != null) {
                return known.outcome;
            }
            Attempt next = new Attempt();
            Attempt earlier = current.compareAndExchange(null, next);
            return earlier == null ? next.outcome : earlier.outcome;
        });
    }

    public boolean hasSucceeded() {
        Attempt known = current.get();
        return known != null && known.hasSucceeded;
    }

    /** Runs the steps again, or joins the running attempt. */
    public Mono<Void> repeat() {
        return Mono.fromRunnable(this::invalidate).then(run());
    }

    /** Makes the next subscriber repeat the steps, unless they are running already. */
    public void invalidate() {
        current.updateAndGet(attempt -> attempt == null || attempt.hasSucceeded ? null : attempt);
    }

    private final class Attempt {
        private volatile boolean hasSucceeded;

        // The first subscriber's Context may have a transaction, a lease or the key of a router.
        private final Mono<Void> outcome = steps.doOnSuccess(done -> hasSucceeded = true)
                .doOnError(failure -> current.compareAndSet(this, null))
                .contextWrite(ignored -> Context.empty())
                .cache();
    }
}
