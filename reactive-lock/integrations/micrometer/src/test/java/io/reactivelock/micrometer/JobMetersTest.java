package io.reactivelock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("I15: the meters of a job")
class JobMetersTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final FaultyLockBackend store = FaultyLockBackend.around(InMemoryLockBackend.create(time), time);
    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final LockMetrics metrics = LockMetrics.create(registry);
    private Mono<?> work = Mono.delay(Duration.ofSeconds(7), time);

    private Disposable start(LockObserver observer, Duration interval) {
        LockClient locks = LockClient.create(
                store, LockClientOptions.defaults().scheduler(time).observer(observer));
        return LockedJob.create(locks, LockRequest.of("job:report"), "pod")
                .every(interval, lease -> work)
                .subscribe();
    }

    private double gauge(String name) {
        return registry.get("reactive.lock.job." + name)
                .tag("name", "job:report")
                .gauge()
                .value();
    }

    @Test
    void countsEachTriggerOnce() {
        start(metrics, HOUR);
        start(metrics, HOUR);
        time.advanceTimeBy(Duration.ofMinutes(190));
        work = Mono.error(new IllegalStateException("as planned"));
        time.advanceTimeBy(HOUR);
        store.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        time.advanceTimeBy(HOUR);

        assertThat(List.of("succeeded", "failed", "skipped", "missed"))
                .map(outcome -> registry.get("reactive.lock.job.runs")
                        .tag("outcome", outcome)
                        .counter()
                        .count())
                .containsExactly(3.0, 1.0, 4.0, 2.0);
    }

    @Test
    void countsJobsWithGivenPeriodsByTheirGroupAndWithoutGauges() {
        LockClient locks = LockClient.create(
                store, LockClientOptions.defaults().scheduler(time).observer(metrics));
        for (String tenant : List.of("a", "b")) {
            LockedJob.create(locks, LockRequest.of("bill:" + tenant), "pod")
                    .oncePer(LocalDate.of(2027, 1, 1), lease -> Mono.empty())
                    .block(Duration.ZERO);
        }

        assertThat(registry.get("reactive.lock.job.runs")
                        .tags("name", "bill", "outcome", "succeeded")
                        .counter()
                        .count())
                .isEqualTo(2);
        assertThat(registry.find("reactive.lock.job.due").gauges()).isEmpty();
    }

    @Test
    void readsTheLastSuccessOfAnEarlierInstanceDespiteALaterFailure() {
        Disposable earlier = start(LockObserver.NONE, HOUR);
        time.advanceTimeBy(Duration.ofMinutes(70));
        work = Mono.error(new IllegalStateException("as planned"));
        time.advanceTimeBy(HOUR);
        earlier.dispose();
        start(metrics, HOUR);

        assertThat(gauge("last.success")).isEqualTo(3_607);
        assertThat(gauge("due")).isEqualTo(7_200);
    }

    @Test
    void isDueFromTheStartOfItsScheduleToTheEnd() {
        Disposable schedule = start(metrics, HOUR);
        assertThat(gauge("last.success")).isNaN();
        assertThat(gauge("due")).isEqualTo(3_600);

        schedule.dispose();
        assertThat(gauge("due")).isNaN();
    }

    @Test
    void isNotOverdueBecauseItsScheduleHasChanged() {
        Disposable earlier = start(LockObserver.NONE, Duration.ofMinutes(50));
        time.advanceTimeBy(Duration.ofMinutes(95));
        earlier.dispose();
        start(metrics, HOUR);

        assertThat(gauge("due")).isEqualTo(7_200);
    }
}
