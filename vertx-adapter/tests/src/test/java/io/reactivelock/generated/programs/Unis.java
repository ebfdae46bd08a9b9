package io.reactivelock.generated.programs;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import reactor.core.publisher.Mono;

/** Conversions between Mutiny and Reactor. They change no thread, and pass on a cancel. */
final class Unis {
    private Unis() {}

    static <T> Uni<T> of(Mono<T> mono) {
        return Uni.createFrom()
                .emitter(emitter -> emitter.onTermination(mono.singleOptional()
                        .subscribe(value -> emitter.complete(value.orElse(null)), emitter::fail)::dispose));
    }

    static <T> Mono<T> toMono(Uni<T> uni) {
        return Mono.create(sink -> sink.onCancel(uni.subscribe().with(sink::success, sink::error)::cancel));
    }

    static <T> Uni<T> on(Context context, Uni<T> uni) {
        return uni.runSubscriptionOn(task -> context.runOnContext(nothing -> task.run()));
    }
}
