package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.common.annotation.Blocking;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.Schedulers;

class WorkerBodyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    interface Shop {
        @Blocking
        @Locked(value = "item", fenced = false)
        Uni<Void> sell();
    }

    @Test
    void hibernateReactiveKeepsABlockingMethodOnTheEventLoop() {
        LockedMethod method = LockedMethod.of(Fixtures.method(Shop.class, "sell"), LockRequest.of("any"));
        LockClient locks = LockClient.create(InMemoryLockBackend.create());

        assertThat(UniCall.of(method, locks, null, null).mayBlock()).isFalse();
        locks.close().block();
    }

    @Test
    void aNestedCallNeverWaitsForAThread() {
        assertThat(nest(Schedulers.DEFAULT_BOUNDED_ELASTIC_SIZE)).isEqualTo("done");
    }

    private static Object nest(int depth) {
        Uni<?> call = new WorkerBody().call(() -> Uni.createFrom().item(depth == 0 ? "done" : nest(depth - 1)));
        return call.await().atMost(PATIENCE);
    }

    @Test
    void aCancelledCallKeepsItsLockUntilTheMethodReturns() {
        CompletableFuture<Thread> entered = new CompletableFuture<>();
        CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        WorkerBody worker = new WorkerBody();
        Uni<?> body = worker.call(() -> {
            entered.complete(Thread.currentThread());
            mayReturn.join();
            return Uni.createFrom().nothing();
        });
        Uni<Object> locked = Uni.createFrom().emitter(lock -> {
            lock.onTermination(() -> released.complete(true));
            body.subscribe().with(lock::complete);
        });

        Cancellable call = worker.around(locked).subscribe().with(item -> {});
        assertThat(entered).succeedsWithin(PATIENCE).isNotSameAs(Thread.currentThread());
        call.cancel();

        assertThat(released).isNotDone();
        mayReturn.complete(true);
        assertThat(released).succeedsWithin(PATIENCE);
    }
}
