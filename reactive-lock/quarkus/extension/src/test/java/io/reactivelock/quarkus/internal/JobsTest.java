package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.scheduler.Scheduled;
import io.reactivelock.LockClient;
import io.reactivelock.Waiting;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Uni;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Shutdown;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Triggers each job with a blocking and with a reactive method. */
class JobsTest {
    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final LockClient locks = LockClient.create(store);
    private final Settings settings =
            Fixtures.settings("quarkus.shutdown.timeout=2m", "reactive-lock.defaults.wait-time=2m");
    private final Jobs jobs = new Jobs(settings);
    private final AtomicInteger runs = new AtomicInteger();

    interface Reports {
        @Scheduled(every = "P365D")
        @Locked(value = "job:report", oncePerPeriod = true, fenced = false)
        void report();
    }

    @AfterEach
    void close() {
        locks.close().block();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void skipsATriggerWhileTheLockIsHeld(boolean isReactive) throws Exception {
        store.steal("job:report");

        trigger(isReactive, runs::incrementAndGet);

        assertThat(runs).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void skipsATriggerDuringShutdown(boolean isReactive) throws Exception {
        jobs.stop(new Shutdown());

        trigger(isReactive, runs::incrementAndGet);

        assertThat(runs).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shutdownWaitsForARunningJob(boolean isReactive) throws Exception {
        Thread shutdown = new Thread(() -> jobs.stop(new Shutdown()));

        trigger(isReactive, () -> {
            shutdown.start();
            Waiting.waitUntil(() -> shutdown.getState() == Thread.State.WAITING);
            runs.incrementAndGet();
        });

        Waiting.waitUntil(() -> !shutdown.isAlive());
        assertThat(runs).hasValue(1);
    }

    @Test
    void catchingUpFollowsTheSetupOfTheSchemas() {
        assertThat(priorityOf(Jobs.class, "start")).isGreaterThan(priorityOf(Lifecycle.class, "finish"));
    }

    /** A method with a given period creates a call each time, possibly on the event loop. */
    @Test
    void aFurtherReactiveCallDoesNotSearchTheClassPath() throws Exception {
        LockedMethod method = LockedMethod.of(Fixtures.method(Reports.class, "report"), settings.defaults);
        UniCall first = UniCall.of(method, locks, null, null);
        FutureTask<UniCall> second = new FutureTask<>(() -> UniCall.of(method, locks, null, null));
        Thread withoutClassPath = new Thread(second);
        withoutClassPath.setContextClassLoader(null);

        withoutClassPath.start();

        assertThat(second.get().mayBlock()).isEqualTo(first.mayBlock());
    }

    private static int priorityOf(Class<?> bean, String observer) {
        return Fixtures.method(bean, observer)
                .getParameters()[0]
                .getAnnotation(Priority.class)
                .value();
    }

    private void trigger(boolean isReactive, Runnable work) throws Exception {
        LockedMethod method = LockedMethod.of(Fixtures.method(Reports.class, "report"), settings.defaults);
        JobMethod job = jobs.register(method, locks);
        if (isReactive) {
            UniCall.of(method, locks, null, job)
                    .invoke(
                            () -> method.locksFor(new Object[0]),
                            () -> Uni.createFrom().voidItem().invoke(work))
                    .await()
                    .atMost(Waiting.PATIENCE);
        } else {
            BlockingCall.of(method, locks, null, job, (_, _) -> {})
                    .invoke(() -> method.locksFor(new Object[0]), Executors.callable(work));
        }
    }
}
