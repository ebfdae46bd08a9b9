package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.recipes.internal.ScheduledJob;
import io.reactivelock.shared.internal.RunningCalls;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.test.util.TestLogger;

/** The work emits all its elements within one request, during which some operators hold back a cancellation. */
@DisplayName("B7: a loss stops synchronous work at its next element")
class SynchronousWorkTest {
    private static final LockRequest REQUEST = LockRequest.of("report");

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockClient locks =
            LockClient.create(server, LockClientOptions.defaults().scheduler(time));
    private final List<Integer> processed = new ArrayList<>();

    private final Flux<Integer> work = Flux.range(1, 10).doOnNext(element -> {
        processed.add(element);
        if (element == 3) {
            server.steal(REQUEST.name());
            time.advanceTimeBy(REQUEST.leaseTime());
        }
    });

    @Test
    void inAStream() {
        assertStops(locks.withLockMany(REQUEST, lease -> work));
    }

    @Test
    void inALockedJob() {
        assertStops(LockedJob.create(locks, REQUEST, "pod").skipIfHeld(lease -> work.then()));
    }

    @Test
    void inAnAnnotatedJob() {
        ScheduledJob.Host host = new ScheduledJob.Host("", "pod", () -> false);
        ScheduledJob schedule =
                ScheduledJob.annotated(locks, REQUEST, new FixedPeriods(Duration.ofHours(1)), host, 1, false);
        TestLogger log = new TestLogger();
        JobMethod job = new JobMethod("Reports.run", log, schedule, new RunningCalls());

        assertStops(job.run(
                trigger -> locks.tryWithLockMany(trigger.limit(REQUEST), lease -> job.ifClaimed(trigger, () -> work))));
        assertThat(log.getErrContent()).containsOnlyOnce("Job Reports.run was cancelled. Its period counts as run");
    }

    private void assertStops(Publisher<?> call) {
        assertThat(Flux.from(call).then().toFuture())
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(LeaseLostException.class);
        assertThat(processed).containsExactly(1, 2, 3);
    }
}
