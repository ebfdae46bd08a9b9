package io.reactivelock.mutiny.internal;

import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class EventLoopPublisherTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        get(Mono.fromCompletionStage(vertx.close().toCompletionStage()).thenReturn(true));
    }

    @Test
    void aCancelFromAnotherThreadStopsASynchronousSource() {
        AtomicBoolean hasEnded = new AtomicBoolean();
        List<Integer> dropped = new CopyOnWriteArrayList<>();
        Flux<Integer> source = Flux.range(0, 100).doFinally(signal -> hasEnded.set(true));

        new EventLoopPublisher<>(source, new EventLoop(vertx.getOrCreateContext()), dropped::add)
                .subscribe(new BaseSubscriber<Integer>() {
                    @Override
                    protected void hookOnNext(Integer item) {
                        CompletableFuture.runAsync(this::cancel).join();
                    }
                });

        waitUntil(hasEnded::get);
        assertThat(dropped).hasSizeLessThanOrEqualTo(1);
    }
}
