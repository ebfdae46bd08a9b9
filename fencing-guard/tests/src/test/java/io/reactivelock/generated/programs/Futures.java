package io.reactivelock.generated.programs;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** Conversions between Vert.x and Reactor. They change no thread, and pass on no cancel. */
final class Futures {
    private Futures() {}

    static <T> Mono<T> toMono(Supplier<? extends Future<T>> start) {
        return Mono.create(sink -> start.get().onComplete(value -> sink.success(value), sink::error));
    }

    static Future<Void> start(Mono<Void> mono) {
        Promise<Void> end = Promise.promise();
        mono.subscribe(null, end::fail, end::complete);
        return end.future();
    }
}
