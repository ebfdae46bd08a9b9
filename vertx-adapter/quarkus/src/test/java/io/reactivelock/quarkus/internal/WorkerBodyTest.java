package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.hibernate.reactive.panache.common.WithTransaction;
import io.reactivelock.LockRequest;
import io.reactivelock.quarkus.Locked;
import io.smallrye.common.annotation.Blocking;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WorkerBodyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Blocking
    static class Shop {
        @Locked(value = "item", fenced = false)
        Uni<Void> plain() {
            return Uni.createFrom().voidItem();
        }

        @Locked(value = "item", fenced = false)
        @WithTransaction
        Uni<Void> withSession() {
            return plain();
        }
    }

    @Test
    void aReactiveSessionKeepsAMethodOfABlockingClassOnTheEventLoop() {
        assertThat(List.of("plain", "withSession"))
                .map(name ->
                        UniCall.mayBlock(LockedMethod.of(Fixtures.method(Shop.class, name), LockRequest.of("any"))))
                .containsExactly(true, false);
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
