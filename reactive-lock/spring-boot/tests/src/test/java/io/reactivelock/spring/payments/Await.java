package io.reactivelock.spring.payments;

import java.time.Duration;
import java.util.concurrent.Callable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Blocking waits of a test. Each wait names its event if it gives up. */
final class Await {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration LOOK_EVERY = Duration.ofMillis(50);

    private Await() {}

    static <T> T value(String event, Mono<T> value) {
        return value.timeout(
                        PATIENCE,
                        Mono.error(() -> new IllegalStateException(
                                "gave up waiting for " + event + " after " + PATIENCE.toMinutes() + " minutes")))
                .blockOptional()
                .orElseThrow();
    }

    static void until(String event, Callable<Boolean> hasHappened) {
        Flux<Boolean> looks = Mono.fromCallable(hasHappened)
                .subscribeOn(Schedulers.boundedElastic())
                .repeatWhen(ends -> ends.delayElements(LOOK_EVERY));
        value(event, looks.any(Boolean::booleanValue));
    }
}
