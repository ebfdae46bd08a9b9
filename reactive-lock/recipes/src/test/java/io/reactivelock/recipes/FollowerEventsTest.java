package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class FollowerEventsTest implements LockObserver {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final List<String> events = new ArrayList<>();

    @Override
    public void acquireQueued(Acquire acquire) {
        events.add(acquire.name() + " queued");
    }

    @Override
    public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
        events.add(acquire.name() + " granted after " + acquire.elapsed().toSeconds());
    }

    @Override
    public void acquireEnded(Acquire acquire, AcquireEnd end, @Nullable Throwable error) {
        events.add(acquire.name() + " " + end + " after " + acquire.elapsed().toSeconds());
    }

    @Test
    @DisplayName("I13: a follower is not reported as a waiter, but an acquire in the leader's work is")
    void aFollowerIsNotAWaiter() {
        InMemoryLockBackend server = InMemoryLockBackend.create(time);
        LockClientOptions options = LockClientOptions.defaults().scheduler(time);
        LockClient others = LockClient.create(server, options);
        LockClient observed = LockClient.create(server, options.observer(this));
        LockRequest billing = LockRequest.of("billing");
        LockRequest order = LockRequest.of("order");
        others.withLock(billing, lease -> Mono.delay(Duration.ofSeconds(18), time))
                .subscribe();
        others.withLock(order, lease -> Mono.delay(Duration.ofHours(1), time)).subscribe();

        LeaderElection.create(observed, "pod")
                .lead(billing, term -> observed.acquire(order).onErrorComplete())
                .subscribe();
        time.advanceTimeBy(Duration.ofMinutes(1));

        assertThat(events)
                .containsExactly(
                        "billing BUSY after 0", "billing granted after 0", "order queued", "order TIMED_OUT after 10");
    }
}
