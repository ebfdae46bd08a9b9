package io.reactivelock.shedlock;

import java.time.Duration;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;

/** Configurations that the tests share. */
final class Jobs {
    private Jobs() {}

    static LockConfiguration job(String name, Duration atMost, Duration atLeast) {
        return new LockConfiguration(ClockProvider.now(), name, atMost, atLeast);
    }

    static LockConfiguration job(String name) {
        return job(name, Duration.ofHours(1), Duration.ZERO);
    }
}
