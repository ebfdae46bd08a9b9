package io.reactivelock.spring.actuate;

import io.reactivelock.LockClient;
import io.reactivelock.LockObserver.ObservedJob;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.internal.JobState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Reads the last run of each job from the lock store. */
final class JobReport {
    /** Short, so that the endpoint stays usable during an outage. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** Keeps a request from taking every connection of a pool. */
    private static final int CONCURRENT_READS = 2;

    private static final Logger LOG = Loggers.getLogger(JobReport.class);

    private JobReport() {}

    /**
     * Returns the last run by lock name, and omits a job whose note could not be read. It blocks, which Actuator allows
     * for an operation without a reactive result.
     */
    static Map<String, Optional<LocksEndpoint.RunDescriptor>> lastRuns(
            LockClient locks, List<ObservedJob> jobs, boolean showsInstances) {
        return Flux.fromIterable(jobs)
                .flatMap(
                        job -> Mono.defer(() -> JobState.read(locks.notes().orElseThrow(), job.name()))
                                .map(state -> describe(state, showsInstances))
                                .singleOptional()
                                .map(run -> Map.entry(job.name(), run))
                                .doOnError(e -> LOG.debug("Could not read the last run of job '" + job.name() + "'", e))
                                .onErrorComplete(),
                        CONCURRENT_READS)
                .take(TIMEOUT)
                .collectMap(Map.Entry::getKey, Map.Entry::getValue)
                .blockOptional()
                .orElseThrow();
    }

    private static LocksEndpoint.RunDescriptor describe(JobState state, boolean showsInstances) {
        JobRun run = state.lastRun();
        return new LocksEndpoint.RunDescriptor(
                showsInstances ? run.instance() : SanitizableData.SANITIZED_VALUE,
                run.started(),
                run.outcome().name(),
                run.duration(),
                state.attempt(),
                state.nextAttempt());
    }
}
