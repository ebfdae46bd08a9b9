package io.reactivelock;

import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Helps backend tests to get an answer from a server that fails temporarily. */
public final class Answers {
    private Answers() {}

    /** Repeats the call with the same holder after a transient failure, as the client does. */
    public static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(1))
                .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }
}
