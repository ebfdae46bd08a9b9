package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.recipes.internal.RepeatedFailure;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.util.Logger;

class RepeatedFailureTest {
    private final Throwable outage = new LockBackendException("a", Kind.TRANSIENT, "refused", null);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final List<String> logged = new ArrayList<>();
    private final Logger log = (Logger) Proxy.newProxyInstance(
            Logger.class.getClassLoader(), new Class<?>[] {Logger.class}, (proxy, method, arguments) -> {
                logged.add(method.getName() + Arrays.toString(arguments));
                return null;
            });
    private final RepeatedFailure failures = new RepeatedFailure(log, time);

    @Test
    @DisplayName("G9: an outage is logged once a minute, with the number of failures in between")
    void countsFailuresBetweenWarnings() {
        time.advanceTimeBy(Duration.ofHours(1));
        for (int i = 0; i < 4; i++) {
            failures.warn("Job failed", outage);
            time.advanceTimeBy(Duration.ofSeconds(20));
        }

        assertThat(logged)
                .containsExactly(
                        "warn[Job failed: lock 'a': refused]",
                        "warn[Job failed (2 more failures since the last warning): lock 'a': refused]");
    }

    @Test
    @DisplayName("G9: a failure after a success is logged at once, and a failure of the work with its stack trace")
    void startsAgainAfterASuccess() {
        failures.warn("Job failed", outage);
        failures.warn("Job failed", outage);
        failures.ended();
        failures.warn("Job failed", new IllegalStateException("bug"));

        assertThat(logged).hasSize(2).endsWith("warn[Job failed, java.lang.IllegalStateException: bug]");
    }
}
