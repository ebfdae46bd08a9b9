package io.reactivelock.mutiny.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The work emits synchronously, so a task that waits for the event loop cannot stop it. */
class EventLoopPublisherTest {
    private static final LockRequest REQUEST = LockRequest.of("export");

    private final Vertx vertx = Vertx.vertx();
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final MutinyLockClient locks =
            MutinyLockClient.create(server, LockClientOptions.defaults().scheduler(time));
    private final AssertSubscriber<Integer> subscriber = AssertSubscriber.create(Long.MAX_VALUE);
    private final List<Integer> produced = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> wasHeldAtTheEnd = new CompletableFuture<>();

    @AfterEach
    void close() {
        locks.close().await().atMost(PATIENCE);
        get(Mono.fromCompletionStage(vertx.close().toCompletionStage()).thenReturn(true));
    }

    @Test
    void aCancelOnTheEventLoopStopsTheWorkBeforeTheRelease() {
        runAndCancelAtTheThirdItem(subscriber::cancel);

        assertThat(produced).containsExactly(1, 2, 3);
    }

    @Test
    void aCancelFromAnotherThreadStopsTheWorkAtItsNextItem() {
        runAndCancelAtTheThirdItem(
                () -> CompletableFuture.runAsync(subscriber::cancel).join());

        assertThat(produced).containsExactly(1, 2, 3);
    }

    @Test
    void aLossStopsTheWorkAtItsNextItem() { // B7
        Runnable loseLease = () -> {
            server.steal(REQUEST.name());
            time.advanceTimeBy(REQUEST.leaseTime());
        };

        runAndActAtTheThirdItem(() -> CompletableFuture.runAsync(loseLease).join());

        subscriber.awaitFailure(PATIENCE).assertFailedWith(LeaseLostException.class);
        assertThat(produced).containsExactly(1, 2, 3);
    }

    private void runAndCancelAtTheThirdItem(Runnable cancel) {
        runAndActAtTheThirdItem(cancel);

        assertThat(wasHeldAtTheEnd)
                .as("the work stops under the lock")
                .succeedsWithin(PATIENCE)
                .isEqualTo(true);
        waitUntil(() -> server.heldBy(REQUEST.name()).isEmpty());
    }

    private void runAndActAtTheThirdItem(Runnable action) {
        Multi<Integer> work = Multi.createFrom()
                .range(1, 100)
                .invoke(item -> {
                    produced.add(item);
                    if (item == 3) {
                        action.run();
                    }
                })
                .onTermination()
                .invoke(() ->
                        wasHeldAtTheEnd.complete(server.heldBy(REQUEST.name()).isPresent()));

        vertx.runOnContext(
                nothing -> locks.<Integer>withLockMany(REQUEST, lease -> work).subscribe(subscriber));
    }
}
