package io.reactivelock.generated;

import io.reactivelock.fencing.FencingGuardOptions;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import reactor.core.publisher.Mono;

/** Waits for signals. No correct run reaches the limit. */
public final class Patience {
    public static final Duration LIMIT = Duration.ofSeconds(Long.getLong("reactivelock.patience", 120));

    /** A lease time that no run reaches. */
    public static final Duration LEASE = LIMIT.multipliedBy(10);

    /** Timeouts beyond the limit, so that no timer of the guard decides a result. */
    public static final FencingGuardOptions OPTIONS = FencingGuardOptions.defaults()
            .replyTimeout(LIMIT.multipliedBy(3))
            .idleInTransactionTimeout(LIMIT.multipliedBy(3))
            .lockTimeout(LIMIT.multipliedBy(2));

    private Patience() {}

    /** The absence of a signal. */
    public static final class Exhausted extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Exhausted(String description) {
            super("waited " + LIMIT.toSeconds() + "s for " + description);
        }
    }

    public static <T> T await(String description, Mono<T> signal) {
        return await(description, signal.toFuture());
    }

    public static <T> T await(String description, Future<T> signal) {
        return await(description, signal.toCompletionStage().toCompletableFuture());
    }

    public static <T> T await(String description, CompletableFuture<T> signal) {
        try {
            return signal.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new Exhausted(description);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + description, e);
        }
    }
}
