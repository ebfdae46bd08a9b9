package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun;
import io.reactivelock.recipes.LockedJob;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Stores the record of a job's last period. */
public final class DailyJob {
    public static final String NAME = "job:report";

    /** The recorded period. It lies far from the time of the recording, so the tests do not move its token. */
    public static final Instant PERIOD = Instant.parse("2020-01-01T00:00:00Z");

    /** The environment variable with the period for {@link #failOnce}. */
    public static final String PERIOD_VARIABLE = "JOB_PERIOD";

    private DailyJob() {}

    /** Lets the schedule trigger one period, whose work fails, and prints whether that work has started. */
    static void failOnce(Application application) {
        Instant period = Instant.parse(System.getenv(PERIOD_VARIABLE));
        StoppedClock clock = new StoppedClock(period.minusMillis(10));
        AtomicReference<JobOutcome> outcome = new AtomicReference<>();
        LockObserver observer = new LockObserver() {
            @Override
            public void jobEnded(ObservedJob job, JobOutcome ended) {
                outcome.set(ended);
            }
        };
        Disposable schedule = job(application, NAME, clock, observer, "released")
                .every(Scenario.DAY, lease -> Mono.error(new IllegalStateException("as planned")))
                .subscribe();
        clock.time = period;
        JobOutcome result = poll(Mono.fromSupplier(outcome::get));
        // A skip is reported under the lock, which would stay held if the process ended now.
        await(LockClient.create(application.backend())
                .withLock(LockRequest.of(NAME).waitTime(Scenario.PATIENCE), lease -> Mono.empty()));
        schedule.dispose();
        if (result != JobOutcome.MISSED) {
            System.out.println("started " + (result == JobOutcome.FAILED));
        }
    }

    /** Makes one call of a job with the default lease time, and returns whether its work has started. */
    public static boolean starts(
            Application application,
            String name,
            Instant time,
            boolean fails,
            BiFunction<LockedJob, Function<Lease, Mono<Void>>, Mono<Void>> call) {
        LockClient locks = LockClient.create(
                application.backend(), LockClientOptions.defaults().scheduler(new StoppedClock(time)));
        LockedJob job = LockedJob.create(locks, LockRequest.of(name).waitTime(Scenario.PATIENCE), "today");
        AtomicBoolean hasStarted = new AtomicBoolean();
        await(call.apply(job, lease -> {
                    hasStarted.set(true);
                    return fails ? Mono.error(new IllegalStateException("as planned")) : Mono.empty();
                })
                .onErrorComplete(IllegalStateException.class));
        return hasStarted.get();
    }

    static void record(Application application) {
        runOnce(application, NAME);
        Scenario.report("job-periods");
    }

    static void runOnce(Application application, String name) {
        StoppedClock clock = new StoppedClock(PERIOD.minusMillis(10));
        LockedJob job = job(application, name, clock, LockObserver.NONE, "released");
        Disposable schedule = job.every(Scenario.DAY, lease -> Mono.empty()).subscribe();
        clock.time = PERIOD;
        awaitRun(job, "released", schedule);
    }

    /** Schedules a job whose next run is 23 hours away. */
    static Disposable schedule(Application application, String name, LockObserver observer) {
        return job(application, name, new StoppedClock(PERIOD.plusSeconds(3600)), observer, "idle")
                .every(Scenario.DAY, lease -> Mono.empty())
                .subscribe();
    }

    /** Waits until the job has caught up at that time, which it does only if it finds an earlier period's record. */
    public static void catchUp(Application application, Instant time) {
        LockedJob job = job(application, NAME, new StoppedClock(time), LockObserver.NONE, "today")
                .catchUp();
        awaitRun(job, "today", job.every(Scenario.DAY, lease -> Mono.empty()).subscribe());
    }

    private static LockedJob job(
            Application application, String name, Scheduler clock, LockObserver observer, String instance) {
        LockClient locks = LockClient.create(
                application.backend(),
                LockClientOptions.defaults().scheduler(clock).observer(observer));
        LockRequest request = LockRequest.of(name)
                .leaseTime(application.leaseTime())
                .waitTime(Scenario.PATIENCE)
                .holdAtLeast(Duration.ofMillis(1));
        return LockedJob.create(locks, request, instance);
    }

    private static void awaitRun(LockedJob job, String instance, Disposable schedule) {
        try {
            poll(job.lastRun()
                    .filter(run -> run.instance().equals(instance) && run.outcome() == JobRun.Outcome.SUCCEEDED));
        } finally {
            schedule.dispose();
        }
    }

    /** Repeats a query until it has a result. */
    static <T> T poll(Mono<T> query) {
        return await(query.repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10))));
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
