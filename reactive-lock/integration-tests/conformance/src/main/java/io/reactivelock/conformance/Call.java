package io.reactivelock.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.AbstractThrowableAssert;

/**
 * A running call.
 *
 * @param result fails with the exception that the caller sees
 * @param cancel cancels the subscription or interrupts the thread
 */
public record Call(CompletableFuture<?> result, Runnable cancel) {
    /** Runs a blocking call on a thread of its own. */
    public static Call onThread(Runnable call) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            call.run();
            result.complete(null);
        });
        thread.setUncaughtExceptionHandler((failed, error) -> result.completeExceptionally(error));
        thread.start();
        return new Call(result, thread::interrupt);
    }

    /** Waits for the end, and returns whether the caller was told of a success. */
    boolean hasSucceeded() {
        return Patience.outcome(result) == null;
    }

    void succeeds() {
        Throwable error = Patience.outcome(result);
        if (error != null) {
            throw new AssertionError("the call has failed: " + error, error);
        }
    }

    AbstractThrowableAssert<?, ? extends Throwable> failure() {
        return assertThat(Patience.outcome(result)).as("the call's error").isNotNull();
    }

    void failsTransiently() {
        failure()
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        error -> assertThat(error.kind()).isEqualTo(FencingGuardException.Kind.TRANSIENT))
                .matches(error -> !FencingException.hasUnknownOutcome(error), "has a known outcome");
    }
}
