package io.reactivelock.recipes.internal;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * The retries of one scheduled call of a job. Thread-safe. (I14)
 *
 * <p>Once the call has had a failure, it begins another attempt, or repeats a request to the store, only while its
 * {@link RetryWindow} is open. After that, it ends with its last failure.
 */
final class Retries {
    private static final Duration MAX_PAUSE_IN_WORK = Duration.ofSeconds(1);

    private final ScheduledJob job;
    private final RetryWindow window;
    private volatile @Nullable Throwable lastFailure;

    /**
     * @param earlierFailure the failure of the run that this call repeats, as for {@code @Retryable}. Such a call is
     *     retrying from its start, so it waits for a held lock and is not skipped
     */
    Retries(ScheduledJob job, RetryWindow window, @Nullable Throwable earlierFailure) {
        this.job = job;
        this.window = window;
        this.lastFailure = earlierFailure;
    }

    /** Returns whether a new attempt can help against a failure, and there is time for the pause before it. */
    boolean canRetryAfter(Throwable failure) {
        return (failure instanceof LeaseLostException || isTransient(failure)) && window.hasTimeFor(window.pause());
    }

    /** Keeps a failure that will be retried, to report it if the time runs out. Logs only the first one. */
    void recordFailure(Throwable failure) {
        if (lastFailure == null) {
            ScheduledJob.LOG.warn(job + " cannot start yet, and retries for up to "
                    + Texts.duration(window.remaining().truncatedTo(ChronoUnit.MILLIS)) + ": " + failure.getMessage());
        }
        lastFailure = failure;
    }

    boolean isRetrying() {
        return lastFailure != null;
    }

    /** Shortens the wait time of a retry, so that it ends before the next period. A first attempt keeps its own. */
    LockRequest limit(LockRequest request) {
        return isRetrying() ? window.limit(request) : request;
    }

    /** Throws the last failure, if there is one and the window has closed. */
    void requireOpen() {
        requireTimeFor(Duration.ZERO);
    }

    /** Waits until the next attempt is due. The window must be open before and after that. */
    Mono<Void> pause() {
        return Mono.fromRunnable(() -> requireTimeFor(window.pause()))
                .then(Mono.delay(window.pause(), job.clock))
                .then(Mono.fromRunnable(this::requireOpen));
    }

    /** Repeats an idempotent request after transient failures. A lost lease is passed on: it needs a new attempt. */
    <T> Mono<T> retry(Supplier<Mono<T>> call) {
        return Mono.defer(call)
                .retryWhen(Retry.from(
                        signals -> signals.map(Retry.RetrySignal::failure).concatMap(this::pauseOrFail)))
                .onErrorStop(); // G11
    }

    private Mono<Boolean> pauseOrFail(Throwable failure) {
        if (!isTransient(failure) || !window.hasTimeFor(window.pause())) {
            return Mono.error(failure);
        }
        recordFailure(failure);
        return pause().thenReturn(true);
    }

    /**
     * Like {@link #retry}, for a step of the running work. It records no failure, because the job has started, and its
     * pauses are short, because they use up the maximum hold time.
     */
    <T> Mono<T> retryInWork(Supplier<Mono<T>> call) {
        Duration pause = RetryWindow.min(window.pause(), MAX_PAUSE_IN_WORK);
        return Mono.defer(call)
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, pause)
                        .scheduler(job.clock)
                        .filter(e -> isTransient(e) && window.hasTimeFor(pause)))
                .onErrorStop(); // G11
    }

    private void requireTimeFor(Duration needed) {
        Throwable failure = lastFailure;
        if (failure != null && !window.hasTimeFor(needed)) {
            throw Exceptions.propagate(failure);
        }
    }

    /** A guard can only have failed in an advance, which is safe to repeat even if its outcome is unknown. */
    private static boolean isTransient(Throwable failure) {
        return Notes.isTransient(failure) || (failure instanceof FencingGuardException e && e.kind() != Kind.PERMANENT);
    }
}
