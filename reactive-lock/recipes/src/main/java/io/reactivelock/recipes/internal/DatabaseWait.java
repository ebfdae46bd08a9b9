package io.reactivelock.recipes.internal;

import static io.reactivelock.recipes.internal.ScheduledJob.LOG;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.tokens.RefusedGrantException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Lets one run of a blocking job on JDBC outlast an outage of its database, without holding back a job that sends no
 * SQL. Thread-safe. (I14)
 *
 * <ol>
 *   <li>Before the period is recorded, the job tries for two seconds to advance its fence. Only a rejected token fails
 *       the attempt, because another grant can still replace it.
 *   <li>The work starts. If the advance has not succeeded and the pool then gives the work no connection, the job
 *       repeats the advance until the database is back, and asks the pool once more.
 * </ol>
 *
 * <p>That wait keeps the lock and the thread. It ends with the trigger's time for retries, at shutdown, or after half of
 * the maximum hold time, which leaves the rest to the work. Earlier work and the pool's own timeout count against it.
 */
public final class DatabaseWait {
    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(2);

    private final ScheduledJob job;
    private final @Nullable Duration maxHold;
    private final Mono<Void> closing;
    private final JobTrigger trigger;
    private final Lease lease;
    private final Mono<Void> advance;

    private volatile long startedNanos;
    private volatile boolean isPostponed;

    /**
     * @param advance raises the fence to the lease's token on each subscription
     * @param closing completes when the application begins to shut down
     */
    public DatabaseWait(JobTrigger trigger, Lease lease, Mono<Void> advance, Mono<Void> closing) {
        this.job = trigger.job;
        this.maxHold = job.request.maxHold().orElse(null);
        this.closing = closing;
        this.trigger = trigger;
        this.lease = lease;
        this.advance = advance;
    }

    /** Returns the first step, which is the preparation of the trigger's claim. */
    public Mono<Void> tryAdvance() {
        return Mono.defer(() -> {
            startedNanos = job.clock.now(TimeUnit.NANOSECONDS);
            Mono<Void> postpone = Mono.fromRunnable(() -> isPostponed = true);
            if (!canAffordFirstTimeout()) {
                return postpone;
            }
            return advance.timeout(FIRST_TIMEOUT, job.clock)
                    .onErrorResume(e -> !(e instanceof RefusedGrantException), e -> {
                        LOG.debug(job + " leaves the advance of its fence to its first use of the database", e);
                        return postpone;
                    });
        });
    }

    /** Returns whether the first step has ended without an advance, so that the work may need the second. */
    public boolean isPostponed() {
        return isPostponed;
    }

    /** Returns the second step, which emits whether the database is back, and never fails. */
    public Mono<Boolean> awaitDatabase() {
        return Mono.defer(() -> {
            Duration limit = timeLeft().truncatedTo(ChronoUnit.MILLIS);
            return limit.isNegative() || limit.isZero() ? Mono.just(false) : repeatAdvance(limit);
        });
    }

    /** In an outage, work without SQL starts that much later, which is too much for a short period or hold time. */
    private boolean canAffordFirstTimeout() {
        return trigger.window.remaining().compareTo(FIRST_TIMEOUT.multipliedBy(2)) >= 0
                && (maxHold == null || maxHold.compareTo(FIRST_TIMEOUT.multipliedBy(10)) >= 0);
    }

    private Mono<Boolean> repeatAdvance(Duration limit) {
        LOG.warn(job + " got no connection, and waits for its database for up to " + Texts.duration(limit));
        return trigger.retries
                .retryInWork(() -> lease.failIfLost().then(advance))
                .thenReturn(true)
                .timeout(closing, Mono.error(() -> new CancellationException("the application is shutting down")))
                .timeout(limit, job.clock)
                .doOnError(e -> LOG.warn(job + " has stopped waiting for its database: " + e))
                .onErrorReturn(false);
    }

    private Duration timeLeft() {
        Duration forRetries = trigger.window.remaining();
        if (maxHold == null) {
            return forRetries;
        }
        Duration ofHold = maxHold.dividedBy(2).minusNanos(job.clock.now(TimeUnit.NANOSECONDS) - startedNanos);
        return RetryWindow.min(ofHold, forRetries);
    }
}
