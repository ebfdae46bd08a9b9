package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** Additional {@link LockClientContract} tests for clients on a backend with a {@code WaitQueue}. */
public interface LockQueueContract extends LockClientContract {
    @Test
    @DisplayName(
            "F3, F9: a caller that has waited starts with a whole lease, and not with the short claim of a hand-off")
    default void givesAWaiterAWholeLease(Scene scene) {
        Lease held = scene.acquired();
        Duration withoutWaiting = held.remaining();
        Scene.Waiter waiter = scene.waiter();

        scene.await(held.release());
        scene.await(waiter.lease);

        assertThat(waiter.remainingAtStart).isGreaterThan(withoutWaiting.dividedBy(2));
    }

    @Test
    @DisplayName("F1: a lost notification only delays the waiter")
    default void needsNoNotification(Scene scene) {
        FaultyLockBackend queue = scene.network;
        Lease held = scene.acquired();
        Scene.Waiter waiter = scene.waiter();
        queue.loseSignals();
        scene.await(held.release());
        assertThat(scene.await(waiter.lease).isValid()).isTrue();
    }

    @Test
    @DisplayName("F6: after a broken connection, the client resubscribes and catches up on missed notifications")
    default void listensAgainAfterABreak(Scene scene) {
        FaultyLockBackend queue = scene.network;
        Lease held = scene.acquired();
        Scene.Waiter waiter = scene.waiter();
        queue.breakSignals();
        scene.await(held.release());
        Lease second = scene.await(waiter.lease);

        List<Scene.Waiter> later = Stream.generate(scene::waiter).limit(3).toList();
        scene.await(second.release());
        // in any order, because a waiter that was silent for too long has lost its place
        scene.awaitEnd(Flux.fromIterable(later)
                .flatMap(next -> next.lease.flatMap(Lease::release))
                .then());
    }
}
