package io.reactivelock.fencing.r2dbc.tools;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * The policy with which {@link VersionedWrite} retries conflicts: a random delay up to a bound that doubles. Reactor's
 * own backoff has a minimum delay, which keeps colliding writers in step. Retries start on the parallel scheduler. A
 * conflict in which the row's version is unchanged is not retried. That conflict, the last attempt's conflict and all
 * other errors pass through unwrapped.
 *
 * @param attempts the maximum number of attempts, including the first
 * @param shortest the bound of the first delay
 * @param longest the highest bound
 * @see <a href="https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/">Brooker: Exponential Backoff
 *     And Jitter</a>
 */
record FullJitter(int attempts, Duration shortest, Duration longest) {
    Retry retry() {
        return Retry.from(failures -> failures.concatMap(failure -> shouldRetry(failure)
                        ? Mono.delay(delay(failure.totalRetries()))
                        : Mono.<Long>error(failure.failure()))
                .onErrorStop()); // G11: if onErrorContinue skipped a failure, the write would never terminate
    }

    private boolean shouldRetry(Retry.RetrySignal failure) {
        return failure.failure() instanceof VersionConflictException conflict
                && conflict.isRetryable()
                && failure.totalRetries() + 1 < attempts;
    }

    Duration delay(long retries) {
        Duration doubled = shortest.multipliedBy(1L << Math.min(retries, 30));
        Duration bound = doubled.compareTo(longest) < 0 ? doubled : longest;
        return Duration.ofNanos(ThreadLocalRandom.current().nextLong(bound.toNanos() + 1));
    }
}
