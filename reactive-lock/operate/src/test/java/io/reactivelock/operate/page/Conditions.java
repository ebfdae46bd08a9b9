package io.reactivelock.operate.page;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Waits on the real clock for a condition. */
final class Conditions {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private Conditions() {}

    /** Repeats the assertion until it passes, and throws its last failure after two minutes. */
    static void eventually(Runnable assertion) {
        long start = System.nanoTime();
        while (true) {
            try {
                assertion.run();
                return;
            } catch (AssertionError notYet) {
                if (System.nanoTime() - start > PATIENCE.toNanos()) {
                    throw notYet;
                }
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
            }
        }
    }
}
