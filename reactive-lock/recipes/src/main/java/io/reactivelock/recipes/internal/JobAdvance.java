package io.reactivelock.recipes.internal;

import static io.reactivelock.recipes.internal.ScheduledJob.LOG;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.RefusedGrantException;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * Advances the fence of a job that would leave this to its first statement. One attempt precedes the period's record, so
 * that a rejected token can still be replaced. Retries begin only when the work gets no connection, and the time
 * that it has waited for its pool counts against them. (I14)
 */
final class JobAdvance {
    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final ScheduledJob job;
    private final RetryWindow window;
    private volatile @Nullable Mono<Boolean> pending;

    JobAdvance(ScheduledJob job, RetryWindow window) {
        this.job = job;
        this.window = window;
    }

    /** The work may not need the database, so only a rejected token fails the claim. */
    Mono<Void> tryOnce(Lease lease, Mono<Void> advance) {
        pending = null;
        Duration limit = databaseWait();
        if (limit.compareTo(FIRST_TIMEOUT) < 0) {
            return Mono.empty(); // the period or the maximum hold time is too short
        }
        long start = window.nanos();
        return advance.timeout(FIRST_TIMEOUT, job.clock)
                .onErrorResume(e -> !(e instanceof RefusedGrantException), e -> {
                    LOG.debug(job + " leaves the advance of its fence to its first use of the database", e);
                    pending = Mono.defer(() -> retry(lease, advance, limit.minusNanos(window.nanos() - start)));
                    return Mono.empty();
                });
    }

    Optional<Mono<Boolean>> pending() {
        return Optional.ofNullable(pending);
    }

    private Mono<Boolean> retry(Lease lease, Mono<Void> advance, Duration limit) {
        BooleanSupplier isClosing = job.host.isClosing();
        if (limit.compareTo(PAUSE) < 0 || isClosing.getAsBoolean()) {
            return Mono.just(false);
        }
        LOG.warn(job + " got no connection, and waits for its database for up to "
                + Texts.duration(limit.truncatedTo(ChronoUnit.MILLIS)));
        Mono<Long> closing = Mono.delay(PAUSE, job.clock)
                .repeat(() -> !isClosing.getAsBoolean())
                .last();
        return lease.failIfLost()
                .then(advance)
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, PAUSE)
                        .scheduler(job.clock)
                        .filter(window::isTransient))
                .thenReturn(true)
                .timeout(closing, Mono.error(() -> new CancellationException("the application is shutting down")))
                .timeout(limit, job.clock)
                .doOnError(e -> LOG.warn(job + " has stopped waiting for its database: " + e))
                .onErrorReturn(false);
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
