package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.recipes.internal.DailyFenceCleanup;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class DailyFenceCleanupTest {
    private static final LockRequest DEFAULTS = LockRequest.of("any").maxHold(Duration.ofMinutes(1));

    private final VirtualTimeScheduler clock = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create(clock);
    private final List<LockObserver.ObservedJob> observed = new ArrayList<>();
    private final LockObserver observer = new LockObserver() {
        @Override
        public void jobScheduled(ObservedJob job) {
            observed.add(job);
        }
    };
    private final AtomicInteger finished = new AtomicInteger();

    /** Outlasts the maximum hold time of the application's own locks. */
    private final Mono<Long> deletion =
            Mono.delay(Duration.ofMinutes(5), clock).doOnNext(count -> finished.incrementAndGet());

    @BeforeEach
    void startInTheMorning() {
        clock.advanceTimeTo(Instant.parse("2027-01-02T08:00:00Z"));
    }

    @Test
    void runsOncePerDayAcrossInstances() {
        start("shop", deletion);
        start("shop", deletion);
        assertFinishedAfterHours(1, 1);

        start("shop", deletion);
        assertFinishedAfterHours(1, 1);
        assertFinishedAfterHours(48, 3);
    }

    @Test
    void cleansAServiceThatNeverRunsAtMidnight() {
        Disposable yesterday = start("shop", deletion);
        assertFinishedAfterHours(1, 1);
        yesterday.dispose();
        assertFinishedAfterHours(23, 1);

        start("shop", deletion);
        assertFinishedAfterHours(1, 2);
    }

    @Test
    void reportsTheRunAtStartupAsASuccess() {
        start("shop", deletion);
        assertFinishedAfterHours(1, 1);

        assertThat(observed.get(0).lastSuccess()).contains(Instant.parse("2027-01-02T08:05:00Z"));
    }

    @Test
    void repeatsACancelledRunAtTheNextStartup() {
        Disposable stopped = start("shop", deletion);
        clock.advanceTimeBy(Duration.ofMinutes(1));
        stopped.dispose();
        assertFinishedAfterHours(1, 0);

        start("shop", deletion);
        assertFinishedAfterHours(1, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2027-01-02T08:02:00Z", "2027-01-03T00:02:00Z"})
    void finishesAnInterruptedRunOnAnotherInstance(Instant interruption) {
        List<Disposable> instances = new ArrayList<>();
        AtomicInteger runner = new AtomicInteger();
        for (int index : List.of(0, 1)) {
            instances.add(start("shop", deletion.doOnSubscribe(started -> runner.set(index))));
        }
        clock.advanceTimeTo(interruption);
        int before = finished.get();

        instances.get(runner.get()).dispose();
        clock.advanceTimeBy(Duration.ofMinutes(6));

        assertThat(finished).hasValue(before + 1);
    }

    @Test
    void repeatsARunThatHasLostItsLock() {
        start("shop", deletion);
        clock.advanceTimeBy(Duration.ofMinutes(1));

        store.endLease("reactive-lock:fence-cleanup:shop");

        assertFinishedAfterHours(1, 1);
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "4, 0"})
    void retriesThreeTimesWhileTheDatabaseIsDown(int failures, int runs) {
        AtomicInteger attempts = new AtomicInteger();
        Exception down = new FencingGuardException(FencingGuardException.Kind.TRANSIENT, "down", null);

        start("shop", Mono.defer(() -> attempts.incrementAndGet() <= failures ? Mono.error(down) : deletion));

        assertFinishedAfterHours(1, runs);
    }

    @Test
    void doesNotRepeatAFailedRunOnTheSameDay() {
        AtomicInteger attempts = new AtomicInteger();
        start("shop", Mono.defer(() -> Mono.error(new IllegalStateException("denied " + attempts.incrementAndGet()))));

        clock.advanceTimeBy(Duration.ofHours(24));

        assertThat(attempts).as("at startup and at midnight").hasValue(2);
    }

    @Test
    void staysScheduledAfterAFailure() {
        AtomicInteger attempts = new AtomicInteger();
        start(
                "shop",
                Mono.defer(() ->
                        attempts.incrementAndGet() == 1 ? Mono.error(new IllegalStateException("denied")) : deletion));

        assertFinishedAfterHours(1, 0);
        assertFinishedAfterHours(24, 1);
    }

    @Test
    void runsForEachApplicationOnOneStore() {
        start("shop", deletion);
        start("billing", deletion);

        assertFinishedAfterHours(1, 2);
    }

    private Disposable start(String application, Mono<Long> work) {
        LockClient locks = LockClient.create(
                store, LockClientOptions.defaults().scheduler(clock).observer(observer));
        return new DailyFenceCleanup(Duration.ofDays(30))
                .schedule(locks, DEFAULTS, application, "pod", work.flux())
                .subscribe();
    }

    private void assertFinishedAfterHours(int hours, int runs) {
        clock.advanceTimeBy(Duration.ofHours(hours));
        assertThat(finished).hasValue(runs);
    }
}
