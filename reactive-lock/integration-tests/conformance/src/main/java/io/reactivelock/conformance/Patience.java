package io.reactivelock.conformance;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** Waits with a limit that only a real failure reaches, even on a busy machine. */
public final class Patience {
    public static final Duration LIMIT = Duration.ofMinutes(2);

    private Patience() {}

    /** Returns the error of a future, or null if it has succeeded. */
    public static @Nullable Throwable outcome(CompletableFuture<?> future) {
        try {
            return future.handle((value, error) -> error).get(LIMIT.toNanos(), NANOSECONDS);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            throw new IllegalStateException("the wait for a result has failed", e);
        }
    }

    public static void until(String description, Callable<Boolean> condition) {
        polling().alias(description).until(condition);
    }

    public static ConditionFactory polling() {
        return Awaitility.await()
                .atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread()
                .dontCatchUncaughtExceptions();
    }
}
