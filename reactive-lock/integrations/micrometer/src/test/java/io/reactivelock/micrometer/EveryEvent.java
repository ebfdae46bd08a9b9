package io.reactivelock.micrometer;

import io.micrometer.core.instrument.MeterRegistry;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Triggers events of a lock and a guard, so that all meters are registered. */
final class EveryEvent {
    private EveryEvent() {}

    static void trigger(MeterRegistry registry) {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        InMemoryLockBackend backend = InMemoryLockBackend.create(time);
        LockClient locks = LockClient.create(
                backend, LockClientOptions.defaults().scheduler(time).observer(LockMetrics.create(registry)));
        locks.acquire(LockRequest.of("order:1")).subscribe();
        LockedJob.create(locks, LockRequest.of("job:report"), "pod")
                .every(Duration.ofHours(1), lease -> Mono.empty())
                .subscribe();
        time.advanceTime();
        time.dispose();

        FencingGuardMetrics guard = FencingGuardMetrics.create(registry);
        guard.advanced("order:1", new FencingToken(7, new Holder(1, 2)), Duration.ofMillis(3));
        guard.refused(new StaleTokenException("order:1", 6, 7, null));
        guard.retried(new StaleTokenException("order:1", 6, 7, null));
        guard.failed(new FencingGuardException(FencingGuardException.Kind.UNKNOWN, "no reply", null));
        guard.requestEnded("payments", FencingGuardObserver.RequestOutcome.REPLAY);
    }
}
