package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.LockedJob;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Stores the record of a job's last period. Needs the API of 79076176. */
public final class DailyJob {
    public static final String NAME = "job:report";

    /** The recorded period. It lies far from the time of the recording, so the tests do not move its token. */
    public static final Instant PERIOD = Instant.parse("2020-01-01T00:00:00Z");

    private DailyJob() {}

    static void record(Application application) {
        StoppedClock clock = new StoppedClock(PERIOD.minusMillis(10));
        LockedJob job = job(application, clock, "released");
        Disposable schedule = job.every(Scenario.DAY, lease -> Mono.empty()).subscribe();
        clock.time = PERIOD;
        awaitRun(job, "released", schedule);
        Scenario.report("job-periods");
    }

    /** Waits until the job has caught up at that time, which it does only if it finds an earlier period's record. */
    public static void catchUp(Application application, Instant time) {
        LockedJob job = job(application, new StoppedClock(time), "today").catchUp();
        awaitRun(job, "today", job.every(Scenario.DAY, lease -> Mono.empty()).subscribe());
    }

    private static LockedJob job(Application application, Scheduler clock, String instance) {
        LockClient locks = LockClient.create(
                application.backend(), LockClientOptions.defaults().scheduler(clock));
        LockRequest request = LockRequest.of(NAME)
                .leaseTime(application.leaseTime())
                .waitTime(Scenario.PATIENCE)
                .holdAtLeast(Duration.ofMillis(1));
        return LockedJob.create(locks, request, instance);
    }

    private static void awaitRun(LockedJob job, String instance, Disposable schedule) {
        try {
            await(job.lastRun()
                    .filter(run -> run.instance().equals(instance) && run.outcome() == JobRun.Outcome.SUCCEEDED)
                    .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10))));
        } finally {
            schedule.dispose();
        }
    }

    /** Has real timers and a real monotonic clock, but a wall clock that stands still. */
    private static final class StoppedClock implements Scheduler {
        private final Scheduler timers = Schedulers.parallel();
        private volatile Instant time;

        StoppedClock(Instant time) {
            this.time = time;
        }

        @Override
        public long now(TimeUnit unit) {
            return unit == TimeUnit.NANOSECONDS
                    ? timers.now(unit)
                    : unit.convert(Duration.between(Instant.EPOCH, time));
        }

        @Override
        public Disposable schedule(Runnable task) {
            return timers.schedule(task);
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
            return timers.schedule(task, delay, unit);
        }

        @Override
        public Disposable schedulePeriodically(Runnable task, long delay, long period, TimeUnit unit) {
            return timers.schedulePeriodically(task, delay, period, unit);
        }

        @Override
        public Worker createWorker() {
            return timers.createWorker();
        }
    }
}
