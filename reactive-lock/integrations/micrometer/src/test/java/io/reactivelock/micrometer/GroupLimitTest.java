package io.reactivelock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class GroupLimitTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void limitsTheMetersOfLocksAndObservations() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        ObservationRegistry observations = ObservationRegistry.create();
        observations
                .observationConfig()
                .observationHandler(
                        DefaultMeterObservationHandler.builder(registry).build());
        LockClientOptions options = LockClientOptions.defaults().scheduler(time).observer(LockMetrics.create(registry));
        LockClient locks =
                LockObservations.observe(LockClient.create(InMemoryLockBackend.create(time), options), observations);

        exceedTheLimit(name -> {
            locks.withLock(LockRequest.of(name), lease -> Mono.empty()).subscribe();
            time.advanceTime();
        });
        time.dispose();

        assertThat(acquired("other")).isEqualTo(2);
        assertThat(acquired("1")).isEqualTo(2);
    }

    @Test
    void limitsTheMetersOfTheGuard() {
        FencingGuardMetrics guard = FencingGuardMetrics.create(registry);

        exceedTheLimit(name -> guard.refused(new StaleTokenException(name, 6, 7, null)));

        assertThat(registry.get("fencing.guard.stale")
                        .tag("resource", "other")
                        .counter()
                        .count())
                .isEqualTo(2);
    }

    /** Uses two groups more than the limit, and then the first group again. */
    private void exceedTheLimit(Consumer<String> use) {
        for (int id = 1; id <= 1_001; id++) {
            use.accept(id + ":cart");
        }
        int meters = registry.getMeters().size();
        use.accept("1002:cart");
        use.accept("1:cart");
        assertThat(registry.getMeters().size()).isEqualTo(meters);
    }

    private long acquired(String group) {
        return registry.get("reactive.lock.acquire")
                .tags("lock", group, "outcome", "acquired")
                .timer()
                .count();
    }
}
