package io.reactivelock.chaos;

import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LockedJob;
import java.time.Duration;
import java.time.Instant;
import reactor.core.publisher.Mono;

/** Calls a job whose runs all fail. Faults alone would rarely use up the attempts of a period. */
final class FailingJob {
    /** The control's third attempt is due after three lease times, which must fit into the shortest span. */
    private static final Duration LEASE_TIME = Duration.ofSeconds(1);

    /** Each span has its own lock name, and so needs only one period. */
    private static final Instant PERIOD = Instant.ofEpochSecond(1);

    /** A trigger can extend its retries in an outage, but the span must end. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(12);

    private final SpanRun run;
    private final Job job;
    private final String name;

    FailingJob(SpanRun run, Job job) {
        this.run = run;
        this.job = job;
        this.name = "job/" + run.span() + "/" + job;
    }

    Mono<Void> execute() {
        LockRequest request = Load.request(name).leaseTime(run.clients().possible(LEASE_TIME));
        Mono<Void> once = LockedJob.create(run.clients().locks(), request, "worker")
                .attempts(job == Job.CONTROL ? Job.ATTEMPTS + 1 : Job.ATTEMPTS)
                .oncePer(PERIOD, _ -> work())
                .timeout(CALL_TIMEOUT)
                .onErrorComplete(PlannedFailure.class)
                .then();
        return Load.every(run, Job.INTERVAL, 1, once);
    }

    private Mono<Long> work() {
        run.history().add(new HistoryEntry.JobRan(job, name, PERIOD.toEpochMilli(), System.nanoTime()));
        return Mono.error(new PlannedFailure());
    }

    private static final class PlannedFailure extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }
}
