package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * Starts one transition of a lease in the middle of another, and checks that only one takes effect. Each repetition
 * interrupts at a different clock read, between the check of the state and its change. The tests use no threads, so
 * every run is the same.
 */
class LeaseTransitionTest {
    private static final int READINGS = 6;
    private static final LockRequest REQUEST =
            LockRequest.of("a").leaseTime(ofSeconds(10)).driftMargin(ofMillis(100));

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final InterruptedTime clock = new InterruptedTime(time);
    private final ScriptedBackend backend = new ScriptedBackend();
    private final List<Object> signals = new ArrayList<>();
    private final LockClient client =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(clock));
    private final Lease lease = acquired();

    private Lease acquired() {
        List<Lease> leases = new ArrayList<>();
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(0, 7);
        return leases.get(0);
    }

    private void release() {
        lease.release().subscribe(signals::add, signals::add);
    }

    @RepeatedTest(READINGS) // B5, G5
    void aReleaseDuringARenewalReplyStaysInEffect(RepetitionInfo reading) {
        time.advanceTimeBy(ofSeconds(4));
        clock.atReading(reading.getCurrentRepetition(), this::release);

        backend.renewed(0, true);

        if (backend.releases.isEmpty()) {
            release(); // the step had fewer clock reads
        }
        assertThat(lease.isValid()).isFalse();
        assertThat(backend.releases).hasSize(1);
        int renewals = backend.renewals.size();
        time.advanceTimeBy(ofSeconds(60));
        assertThat(backend.renewals).hasSize(renewals);
    }

    @RepeatedTest(2 * READINGS) // B5
    void noRenewalFollowsAReleaseDuringARenewalRound(RepetitionInfo reading) {
        clock.atReading(reading.getCurrentRepetition(), this::release);

        time.advanceTimeBy(ofSeconds(4));

        if (backend.releases.isEmpty()) {
            release(); // the step had fewer clock reads
        }
        assertThat(backend.log).isIn(List.of("try", "release"), List.of("try", "renew", "release"));
    }

    @RepeatedTest(READINGS) // C6, G5
    void aReleaseDuringAnotherReleaseIsSentOnce(RepetitionInfo reading) {
        clock.atReading(reading.getCurrentRepetition(), this::release);

        release();

        assertThat(backend.releases).hasSize(1);
        backend.releases.get(0).tryEmitValue(true).orThrow();
        assertThat(signals).isNotEmpty().containsOnly(true);
    }

    @RepeatedTest(READINGS) // C6, B2
    void aReleaseDuringALossEndsTheLeaseOnce(RepetitionInfo reading) {
        time.advanceTimeBy(ofSeconds(4));
        clock.atReading(reading.getCurrentRepetition(), this::release);

        backend.renewed(0, false);

        assertThat(lease.isValid()).isFalse();
        assertThat(backend.releases.size() + lossesSignalled()).isEqualTo(1);
    }

    @RepeatedTest(READINGS) // G5
    void anAcquireThatFindsItsLockEndedJoinsANewOne(RepetitionInfo reading) {
        clock.atReading(reading.getCurrentRepetition(), this::release);
        List<Lease> next = new ArrayList<>();

        client.acquire(REQUEST).subscribe(next::add);

        release(); // in case the step had fewer clock reads
        backend.granted(1, 8);
        assertThat(backend.log).containsExactly("try", "release", "try");
        assertThat(next).hasSize(1);
    }

    private int lossesSignalled() {
        List<LeaseLoss> losses = new ArrayList<>();
        lease.lost().subscribe(losses::add);
        return losses.size();
    }

    /** Virtual time that runs a given step during a chosen read of the monotonic clock. */
    private static final class InterruptedTime implements Scheduler {
        private final Scheduler time;
        private @Nullable Runnable step;
        private int left;

        InterruptedTime(Scheduler time) {
            this.time = time;
        }

        void atReading(int number, Runnable interruption) {
            left = number;
            step = interruption;
        }

        @Override
        public long now(TimeUnit unit) {
            Runnable due = step;
            if (due != null && unit == TimeUnit.NANOSECONDS && --left == 0) {
                step = null;
                due.run();
            }
            return time.now(unit);
        }

        @Override
        public Disposable schedule(Runnable task) {
            return time.schedule(task);
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
            return time.schedule(task, delay, unit);
        }

        @Override
        public Worker createWorker() {
            return time.createWorker();
        }
    }
}
