package io.reactivelock.recipes.internal;

import static io.reactivelock.recipes.internal.ScheduledJob.LOG;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.RefusedGrantException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Advances the fence of a job that would leave this to its first statement. One attempt precedes the period's record, so
 * that a rejected token can still be replaced. Retries begin only when the work needs the database. (I14)
 */
final class JobAdvance {
    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(2);

    private final ScheduledJob job;
    private final RetryWindow window;
    private volatile @Nullable Mono<Void> pending;

    JobAdvance(ScheduledJob job, RetryWindow window) {
        this.job = job;
        this.window = window;
    }

    /** The work may not need the database, so only a rejected token fails the claim. */
    Mono<Void> tryOnce(Lease lease, Mono<Void> advance) {
        pending = null;
        if (databaseWait().compareTo(FIRST_TIMEOUT) < 0) {
            return Mono.empty(); // the period or the maximum hold time is too short
        }
        return advance.timeout(FIRST_TIMEOUT, job.clock)
                .onErrorResume(e -> !(e instanceof RefusedGrantException), e -> {
                    LOG.debug(job + " leaves the advance of its fence to its first use of the database", e);
                    pending = Mono.defer(() -> awaitDatabase(lease, advance)).cache();
                    return Mono.empty();
                });
    }

    Optional<Mono<Void>> pending() {
        return Optional.ofNullable(pending);
    }

    private Mono<Void> awaitDatabase(Lease lease, Mono<Void> advance) {
        Duration limit = databaseWait();
        if (limit.toSeconds() < 1) {
            return Mono.empty(); // such a limit could cancel a healthy call
        }
        BooleanSupplier isClosing = job.host.isClosing();
        Mono<Long> closing = Mono.delay(Duration.ofSeconds(1), job.clock)
                .repeat(() -> !isClosing.getAsBoolean())
                .last();
        return window.retry(() -> lease.failIfLost().then(advance))
                .timeout(closing, Mono.error(() -> new CancellationException("the application is shutting down")))
                .timeout(limit, job.clock)
                .onErrorResume(e -> {
                    LOG.warn(job + " could not advance its fence, and leaves that to its first statement: " + e);
                    return Mono.empty();
                });
    }

    /** Half of the time for retries, or a tenth of the maximum hold time, which leaves the rest to the work. */
    private Duration databaseWait() {
        Duration half = window.remaining().dividedBy(2);
        return job.request
                .maxHold()
                .map(hold -> hold.dividedBy(10))
                .filter(tenth -> tenth.compareTo(half) < 0)
                .orElse(half);
    }
}
