package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Runs the timer in virtual time, and holds each task of the signal threads until the test runs it. */
class SlowSignalThreadsTest {
    private static final LockRequest REQUEST = LockRequest.of("a")
            .leaseTime(ofSeconds(10))
            .waitTime(ofSeconds(60))
            .renewalInterval(ofSeconds(3))
            .driftMargin(ofMillis(100));

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final PausableTime clock = new PausableTime(time);
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<Lease> leases = new ArrayList<>();
    private Runnable beforeRenewalFails = () -> {};

    private final ScriptedBackend.Queue backend = new ScriptedBackend.Queue() {
        @Override
        public Flux<RenewalResult> renew(List<Renewal> due) {
            beforeRenewalFails.run();
            return Flux.error(new IllegalStateException("not connected"));
        }
    };

    private final LockClient client =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(new HeldTasks()));

    private final class HeldTasks implements Scheduler {
        @Override
        public Disposable schedule(Runnable task) {
            tasks.add(task);
            return Disposables.disposed();
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
            return clock.schedule(task, delay, unit);
        }

        @Override
        public long now(TimeUnit unit) {
            return clock.now(unit);
        }

        @Override
        public Worker createWorker() {
            return clock.createWorker();
        }
    }

    private Lease holdWithAWaiter() {
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(0, 7);
        client.acquire(REQUEST).subscribe(leases::add);
        return leases.get(0);
    }

    private void parkTheWaiter() {
        time.advanceTimeBy(ofMillis(50));
        tasks.remove().run();
        backend.queued(1, ofSeconds(1));
        backend.log.clear();
    }

    @Test // G6
    void aStuckSignalOfALossDelaysTheWaitersOnlyBriefly() {
        Lease lease = holdWithAWaiter();
        clock.ahead(ofSeconds(10));
        assertThat(lease.isValid()).isFalse();
        tasks.remove(); // its subscriber never returns

        time.advanceTimeBy(ofMillis(50));
        tasks.remove().run();
        backend.granted(1, 8);

        assertThat(leases).hasSize(2);
    }

    @Test // B7
    void aLossIsSubmittedBeforeAnAttemptThatIsDueInTheSameStep() {
        holdWithAWaiter().lost().subscribe(loss -> backend.log.add("lost"));
        parkTheWaiter();

        clock.ahead(ofSeconds(10));
        time.advanceTimeBy(ofMillis(1_100)); // the random delay of a second is rounded up

        assertThat(tasks).hasSize(2);
        tasks.remove().run();
        assertThat(backend.log).containsExactly("lost", "leave");
    }

    @Test // G6
    void aRenewalThatFailsAtOnceSendsNoAttemptFromTheTimersThread() {
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(0, 7, 1, false);
        time.advanceTimeBy(ofMillis(2_500));
        client.acquire(REQUEST).subscribe(leases::add);
        backend.queued(1, ofSeconds(1));
        beforeRenewalFails = () -> {
            clock.ahead(ofSeconds(2)); // the seat becomes due during the round
            beforeRenewalFails = () -> {};
        };

        time.advanceTimeBy(ofMillis(500));

        assertThat(backend.attempts).hasSize(2);
        tasks.remove().run();
        assertThat(backend.attempts).hasSize(3);
    }

    @Test // C7
    void closingWaitsForTheLossOfALeaseThatANewGrantReplaced() {
        holdWithAWaiter();
        parkTheWaiter();
        backend.granted(resend(), 8);
        leases.get(1).release().subscribe();
        backend.releases.get(0).tryEmitValue(true).orThrow();

        client.close().subscribe();

        assertThat(backend.log).doesNotContain("dispose");
        tasks.remove().run();
        assertThat(backend.log).contains("dispose");
    }

    private int resend() {
        time.advanceTimeBy(ofMillis(1_100));
        tasks.remove().run();
        return backend.attempts.size() - 1;
    }
}
