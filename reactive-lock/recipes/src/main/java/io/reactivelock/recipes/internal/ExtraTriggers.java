package io.reactivelock.recipes.internal;

import java.time.Duration;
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

    /** Emits the current period whenever a further attempt is due, and no run holds the lock. Never fails. */
    public static Flux<Long> repeats(ScheduledJob job) {
        if (!job.hasAttempts()) {
            return Flux.empty();
        }
        RepeatedFailure failures = new RepeatedFailure(ScheduledJob.LOG, job.clock);
        Duration interval = RetryWindow.min(job.request.leaseTime(), MAX_CHECK_INTERVAL);
        return Mono.delay(interval, job.clock)
                .filter(_ -> !job.host.isClosing().getAsBoolean())
                .flatMap(_ -> job.notes.read(job.periodNote()))
                .map(PeriodRecord::parse)
                .filter(record -> job.isDueAgain(record, job.periods.startOf(job.now())))
                .flatMap(record -> ifFree(job, record.period()))
                .doOnSuccess(_ -> failures.ended())
                .doOnError(e -> failures.warn(job + " cannot check whether it needs a further attempt", e))
                .onErrorComplete()
                .doOnNext(job::expectSecondTrigger)
                .repeat();
    }

    /**
     * Only the lock tells a run in progress from one that has crashed. A trigger that finds the lock held by this probe
     * is skipped, but the probe's own trigger follows.
     */
    private static Mono<Long> ifFree(ScheduledJob job, long period) {
        return job.locks.tryWithLock(job.request, lease -> {
            JobTrigger.dropMinimumHold(lease);
            return Mono.just(period);
        });
    }
}
