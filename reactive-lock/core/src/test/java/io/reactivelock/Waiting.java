package io.reactivelock;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;
import reactor.core.publisher.Mono;

/** Waits for results and conditions on the real clock. */
public final class Waiting {
    /** The timeout of a wait in a test. Only a real failure reaches it, even on a busy machine. */
    public static final Duration PATIENCE = Duration.ofMinutes(2);

    private Waiting() {}

    /**
     * Configures Awaitility to poll in the calling thread, so that a condition sees the thread's locks and transaction.
     * It ignores uncaught exceptions of other threads, which may belong to a concurrent test.
     */
    public static ConditionFactory polling() {
        return Awaitility.await()
                .atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread()
                .dontCatchUncaughtExceptions();
    }

    public static void waitUntil(Callable<Boolean> condition) {
        polling().until(condition);
    }

    public static void waitUntil(String description, Callable<Boolean> condition) {
        polling().alias(description).until(condition);
    }

    /** Repeats the assertion until it passes. A timeout reports its last failure. */
    public static void eventually(ThrowingRunnable assertion) {
        polling().untilAsserted(assertion);
    }

    /** Returns the value of a Mono that must not be empty. */
    public static <T> T get(Mono<T> mono) {
        return Objects.requireNonNull(mono.block(PATIENCE), "completed empty");
    }
}
