package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.DailyJob.poll;

import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.ObservedJob;
import io.reactivelock.spi.LockNote;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** Stores the success notes of a job that has run, and of one that has not. */
public final class MonitoredJobs {
    public static final String SUCCEEDED = "job:export";
    public static final String WAITING = "job:import";

    private MonitoredJobs() {}

    static void record(Application application) {
        DailyJob.runOnce(application, SUCCEEDED);
        poll(note(application, SUCCEEDED));
        observe(application, WAITING, job -> poll(note(application, WAITING)));
        Scenario.report("job-successes");
    }

    public static Mono<LockNote> note(Application application, String job) {
        return application.backend().notes().orElseThrow().read("reactive-lock:success:" + job);
    }

    /** Schedules a job without running it, and passes it to the reader as soon as its due time is known. */
    public static void observe(Application application, String name, Consumer<ObservedJob> reader) {
        AtomicReference<ObservedJob> observed = new AtomicReference<>();
        Disposable schedule = DailyJob.schedule(application, name, new LockObserver() {
            @Override
            public void jobScheduled(ObservedJob job) {
                observed.set(job);
            }
        });
        try {
            reader.accept(poll(
                    Mono.fromSupplier(observed::get).filter(job -> job.due().isPresent())));
        } finally {
            schedule.dispose();
        }
    }
}
