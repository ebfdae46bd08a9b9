package io.reactivelock.chaos;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** Vert.x in a process that is otherwise written with Reactor. */
final class VertxCalls {
    private VertxCalls() {}

    /** Returns an instance with one event loop, and without the cache folder that a killed process would leave. */
    static Vertx start() {
        return Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(1)
                .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
    }

    /** Makes the call at the subscription. A cancel ends only the wait, because a future cannot be cancelled. */
    static <T> Mono<T> mono(Supplier<Future<T>> call) {
        return Mono.fromFuture(() -> call.get().toCompletionStage().toCompletableFuture(), true);
    }
}
