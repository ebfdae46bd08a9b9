package io.reactivelock.recipes.internal;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.reactivelock.fencing.internal.locking.GrantRetry;
import io.reactivelock.shared.internal.RepeatedWarning;
import java.time.Duration;
import java.time.Instant;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Finds the moments at which a job needs a trigger outside its schedule. The trigger's claim decides. (I11, I16) */
public final class ExtraTriggers {
    private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(30);

    private ExtraTriggers() {}

    /** Emits the current period whenever it needs a trigger. It logs its failures, and never fails. */
    public static Flux<Long> of(ScheduledJob job, boolean catchesUp) {
        Mono<Long> missed = !catchesUp
                ? Mono.empty()
                : job.missedPeriod()
                        .doOnError(e -> ScheduledJob.LOG.error(
                                job + " could not catch up, and runs again at its next scheduled time", e))
                        .onErrorComplete();
        return Flux.merge(missed, repeats(job));
    }

    /**
     * Emits the current period whenever the lock is free, and a further attempt is due or has displaced that period's
     * trigger. Never fails.
     */
    public static Flux<Long> repeats(ScheduledJob job) {
        if (!job.hasAttempts()) {
            return Flux.empty();
        }
        String warning = job + " cannot check whether it needs a further attempt";
        RepeatedWarning failures = new RepeatedWarning(ScheduledJob.LOG, warning, () -> job.clock.now(NANOSECONDS));
        Duration interval = RetryWindow.min(job.request.leaseTime(), MAX_CHECK_INTERVAL);
        return Mono.delay(interval, job.clock)
                .filter(_ -> !job.host.isClosing().getAsBoolean())
                .flatMap(_ -> job.notes.read(job.periodNote()))
                .map(PeriodRecord::parse)
                .flatMap(record -> duePeriod(job, record))
                .flatMap(period -> ifFree(job, period))
                .doOnSuccess(_ -> failures.reset())
                .doOnError(failures::log)
                .onErrorComplete()
                .doOnNext(job::expectSecondTrigger)
                .repeat();
    }

    /** A further attempt can start so late that it still holds the lock at the next scheduled time. */
    private static Mono<Long> duePeriod(ScheduledJob job, PeriodRecord record) {
        long current = job.periods.startOf(job.now());
        if (record.period() >= current || record.attempt() == 1 || job.isForeign(record)) {
            return job.isDueAgain(record, current) ? Mono.just(current) : Mono.empty();
        }
        Instant scheduled = Instant.ofEpochMilli(current).minus(PeriodClaim.TOLERATED_SKEW);
        return job.notes
                .read(job.request)
                .mapNotNull(LastRun::parse)
                .filter(run -> run.duration() != null
                        && run.started().plus(run.duration()).isAfter(scheduled))
                .map(_ -> current);
    }

    /**
     * Only the lock tells a run in progress from one that has crashed. A trigger that finds the lock held by this probe
     * is skipped, but the probe's own trigger follows.
     */
    private static Mono<Long> ifFree(ScheduledJob job, long period) {
        return job.locks.tryWithLock(job.request, lease -> {
            GrantRetry.dropMinimumHold(lease);
            return Mono.just(period);
        });
    }
}
