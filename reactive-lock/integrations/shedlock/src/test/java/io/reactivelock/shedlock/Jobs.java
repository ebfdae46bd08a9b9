package io.reactivelock.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;

/** Configurations and waits that the tests share. */
final class Jobs {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private Jobs() {}

    static LockConfiguration job(String name, Duration atMost, Duration atLeast) {
        return new LockConfiguration(ClockProvider.now(), name, atMost, atLeast);
    }

    static LockConfiguration job(String name) {
        return job(name, Duration.ofHours(1), Duration.ZERO);
    }

    static void await(Duration within, BooleanSupplier condition) {
        long end = System.nanoTime() + within.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(end - System.nanoTime())
                    .as("the time left for the condition")
                    .isPositive();
            LockSupport.parkNanos(10_000_000);
        }
    }
}
