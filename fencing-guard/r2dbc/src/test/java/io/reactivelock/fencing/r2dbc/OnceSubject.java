package io.reactivelock.fencing.r2dbc;

import java.time.Duration;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** The operation ids of one consumer, over any driver. An operation that is already done gives an empty result. */
public interface OnceSubject {
    OnceSubject maxWait(Duration value);

    OnceSubject maxResult(int value);

    <T> Mono<T> run(String operation, Function<GuardSession, Mono<T>> work);

    Mono<String> remember(String operation, Function<GuardSession, Mono<String>> work);

    Mono<Long> forgetAllConsumers(Duration age);

    Mono<Long> forgetOwn(Duration age);
}
