package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Additional {@link LockClientContract} tests for clients with an asynchronous type that supports cancellation. */
public interface LockCancellationContract extends LockClientContract {
    @Test
    @DisplayName("A3: cancelling a request in flight leaves no lock behind")
    default void leavesNoLockBehindACancelledRequest() {
        for (LockFault late : new LockFault[] {
            LockFault.delayRequest(Duration.ofMillis(50)),
            LockFault.delayReply(Duration.ofMillis(50)),
            LockFault.breakOff()
        }) {
            try (Scene scene = new Scene(this)) {
                Sinks.Empty<Void> cancelled = Sinks.empty();
                scene.network.next(scene.acquireOperation(), late, LockFault.holdReplyUntil(cancelled.asMono()));
                scene.waiter().cancel();
                cancelled.tryEmitEmpty();
                scene.awaitFree();
            }
        }
    }

    @Test
    @DisplayName("A3, F5: a cancelled waiter leaves the queue")
    default void leavesTheQueueWithACancel(Scene scene) {
        Lease held = scene.acquired();
        Scene.Waiter cancelled = scene.waiter();
        Scene.Waiter next = scene.waiter();
        cancelled.cancel();
        scene.await(held.release());
        scene.await(scene.await(next.lease).release());
        scene.awaitFree();
    }

    @Test
    @DisplayName("G2: a lease that arrives while a timeout operator cancels is released")
    default void givesBackWhatATimeoutDropped(Scene scene) {
        scene.network.next(scene.acquireOperation(), LockFault.delayReply(Duration.ofMillis(100)));
        Mono<Boolean> released = scene.client
                .acquire(scene.request())
                .timeout(Duration.ofMillis(50), Mono.empty(), time().scheduler())
                .flatMap(Lease::release);
        scene.awaitEnd(released);
        scene.awaitFree();
    }

    @Test
    @DisplayName("C4: cancelling withLock cancels the work, and then releases the lock")
    default void cancelsTheWorkAndReleases(Scene scene) {
        AtomicBoolean heldWhenCancelled = new AtomicBoolean();
        Sinks.Empty<Void> started = Sinks.empty();
        Sinks.Empty<Void> cancelled = Sinks.empty();
        Disposable work = scene.client
                .withLock(
                        scene.request(),
                        lease -> Mono.create(running -> {
                            running.onCancel(() -> {
                                heldWhenCancelled.set(lease.isValid());
                                cancelled.tryEmitEmpty();
                            });
                            // signalled last, when the work is ready to be cancelled
                            started.tryEmitEmpty();
                        }))
                .subscribe();
        scene.awaitEnd(started.asMono());
        work.dispose();
        scene.awaitEnd(cancelled.asMono());
        scene.awaitFree();
        assertThat(heldWhenCancelled).isTrue();
    }

    @Test
    @DisplayName("B7: a lost lease cancels the work before another holder starts")
    default void cancelsTheWorkWhenTheLeaseIsLost() {
        try (Scene scene = Scene.withSkippingClock(this)) {
            scene.network.always(LockOperation.RENEW, LockFault.loseReply());
            AtomicBoolean working = new AtomicBoolean();
            Sinks.One<Throwable> end = Sinks.one();
            Sinks.Empty<Void> started = Sinks.empty();
            scene.client
                    .withLock(
                            scene.expiringRequest(),
                            lease -> Mono.create(running -> {
                                working.set(true);
                                running.onCancel(() -> working.set(false));
                                started.tryEmitEmpty();
                            }))
                    .subscribe(value -> {}, end::tryEmitValue);
            scene.awaitEnd(Mono.firstWithSignal(started.asMono(), end.asMono().flatMap(Mono::error)));
            scene.awaitEnd(scene.network.whenCalled(LockOperation.RENEW, 1));

            scene.skipLeaseTime();
            scene.takeWhenFree(scene.request().leaseTime());

            assertThat(working).isFalse();
            assertThat(scene.await(end.asMono())).isInstanceOf(LeaseLostException.class);
        }
    }
}
