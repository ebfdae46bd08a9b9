package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WorkerBodyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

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
