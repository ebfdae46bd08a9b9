package io.reactivelock.chaos;

import io.reactivelock.FencingToken;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** The public calls of the guard for one client library, so that both libraries run the same work. */
interface GuardDriver {
    Mono<Void> advance(String resource, FencingToken token);

    Mono<Long> update(String resource, FencingToken token, String sql, List<Object> parameters);

    Mono<Long> write(String resource, FencingToken token, Function<Statements, Mono<Long>> work);

    /** Returns the counter of this library's acknowledged transactions. */
    CountedEvent transactions();
}
