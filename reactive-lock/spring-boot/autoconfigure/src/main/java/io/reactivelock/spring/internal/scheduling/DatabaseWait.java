package io.reactivelock.spring.internal.scheduling;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.recipes.internal.JobTrigger;
import io.reactivelock.shared.internal.RefusedGrantException;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Lets a blocking job on JDBC outlast an outage of its database, without holding back a job that sends no SQL.
 * Immutable. (I14)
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
    private static final Logger LOG = Loggers.getLogger(LockedJob.class);
    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(2);

    private final String job;
    private final @Nullable Duration maxHold;
    private final Scheduler clock;
    private final Mono<Void> closing;

    /** @param closing completes when the application begins to shut down */
    DatabaseWait(LockRequest request, Scheduler clock, Mono<Void> closing) {
        this.job = "Job '" + request.name() + "'";
        this.maxHold = request.maxHold().orElse(null);
        this.clock = clock;
        this.closing = closing;
    }

    /**
     * Returns the first step, as the preparation of the trigger's claim.
     *
     * @param onPostponed receives the second step if the advance has not succeeded. That step waits for the database,
     *     emits whether it is back, and never fails
     */
    public Mono<Void> tryAdvance(
            JobTrigger trigger, Lease lease, Mono<Void> advance, Consumer<Mono<Boolean>> onPostponed) {
        return Mono.defer(() -> {
            long startedNanos = clock.now(TimeUnit.NANOSECONDS);
            Mono<Boolean> wait = Mono.defer(() -> awaitDatabase(trigger, lease, advance, startedNanos));
            Mono<Void> postpone = Mono.fromRunnable(() -> onPostponed.accept(wait));
            if (!canAffordFirstTimeout(trigger)) {
                return postpone;
            }
            return advance.timeout(FIRST_TIMEOUT, clock)
                    .onErrorResume(e -> !(e instanceof RefusedGrantException), e -> {
                        LOG.debug(job + " leaves the advance of its fence to its first use of the database", e);
                        return postpone;
                    });
        });
    }

    /** In an outage, work without SQL starts that much later, which is too much for a short period or hold time. */
    private boolean canAffordFirstTimeout(JobTrigger trigger) {
        return trigger.remainingTime().compareTo(FIRST_TIMEOUT.multipliedBy(2)) >= 0
                && (maxHold == null || maxHold.compareTo(FIRST_TIMEOUT.multipliedBy(10)) >= 0);
    }

    private Mono<Boolean> awaitDatabase(JobTrigger trigger, Lease lease, Mono<Void> advance, long startedNanos) {
        Duration limit = timeLeft(trigger, startedNanos).truncatedTo(ChronoUnit.MILLIS);
        if (limit.isNegative() || limit.isZero()) {
            return Mono.just(false);
        }
        LOG.warn(job + " got no connection, and waits for its database for up to " + Texts.duration(limit));
        return trigger.retry(() -> lease.failIfLost().then(advance))
                .thenReturn(true)
                .timeout(closing, Mono.error(() -> new CancellationException("the application is shutting down")))
                .timeout(limit, clock)
                .doOnError(e -> LOG.warn(job + " has stopped waiting for its database: " + e))
                .onErrorReturn(false);
    }

    private Duration timeLeft(JobTrigger trigger, long startedNanos) {
        Duration forRetries = trigger.remainingTime();
        if (maxHold == null) {
            return forRetries;
        }
        Duration ofHold = maxHold.dividedBy(2).minusNanos(clock.now(TimeUnit.NANOSECONDS) - startedNanos);
        return ofHold.compareTo(forRetries) < 0 ? ofHold : forRetries;
    }
}
