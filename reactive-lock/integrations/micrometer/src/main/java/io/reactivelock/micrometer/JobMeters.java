package io.reactivelock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.LockObserver.ObservedJob;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The meters of one scheduled job. Thread-safe. */
final class JobMeters {
    private final Meters meters;
    private final String name;
    private final Map<JobOutcome, Counter> runs;

    /** A gauge cannot be registered twice, so it follows the latest schedule with its name. */
    private volatile @Nullable ObservedJob job;

    JobMeters(Meters meters, String name) {
        this.meters = meters;
        this.name = name;
        runs = Meters.each(JobOutcome.class, outcome -> meters.counter(LockMeter.JOB_RUNS, name, outcome));
    }

    /** A job whose caller names the period is never scheduled, so it has no gauges. */
    synchronized void follow(ObservedJob scheduled) {
        if (job == null) {
            meters.gauge(LockMeter.JOB_LAST_SUCCESS, () -> epochSeconds(ObservedJob::lastSuccess), name);
            meters.gauge(LockMeter.JOB_DUE, () -> epochSeconds(ObservedJob::due), name);
        }
        job = scheduled;
        epochSeconds(ObservedJob::due); // starts to read the store, so that the first scrape has a value
    }

    void ended(JobOutcome outcome) {
        Objects.requireNonNull(runs.get(outcome)).increment();
    }

    private double epochSeconds(Function<ObservedJob, Optional<Instant>> time) {
        return Optional.ofNullable(job)
                .flatMap(time)
                .map(instant -> instant.toEpochMilli() / 1000.0)
                .orElse(Double.NaN);
    }
}
