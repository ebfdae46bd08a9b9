package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException.Kind;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Contract tests for holding, renewing and losing a lease. */
interface HoldContract extends LockSubjectSource {
    @Test
    @DisplayName("D8: a lease renews itself and keeps its token")
    default void renewsItself(Scene scene) {
        Lease lease = scene.await(scene.client.acquire(scene.renewingRequest()));
        FencingToken token = lease.token();
        long validUntil = validUntil(lease);
        scene.awaitEnd(scene.network.whenCalled(LockOperation.RENEW, Rounds.of(6, 4)));
        // the client repeats a renewal that is not answered yet, so the calls alone prove no extension
        long halfAnInterval = leaseTime().dividedBy(10).toNanos();
        scene.awaitUntil(() -> validUntil(lease) - validUntil > halfAnInterval);
        assertThat(lease.isValid()).isTrue();
        assertThat(lease.token()).isEqualTo(token);
        assertThat(scene.await(lease.release())).isTrue();
    }

    @Test
    @DisplayName("B1: without renewal, a lease becomes invalid before the server grants the lock again")
    default void isInvalidBeforeTheServerFreesTheLock(Scene scene) {
        Lease lease = scene.acquiredUntilExpiry();
        scene.takeWhenFree(scene.request().leaseTime());
        assertThat(lease.isValid()).isFalse();
        assertThat(lease.remaining()).isZero();
        LeaseLoss loss = scene.await(lease.lost());
        assertThat(loss.reason()).isEqualTo(LeaseLoss.Reason.EXPIRED);
        assertThat(loss.token()).isEqualTo(lease.token());
        assertThat(scene.network.calls(LockOperation.RENEW)).isZero();
    }

    @Test
    @DisplayName("B5: renewals stop after a release or a loss")
    default void renewsNothingAfterTheEnd(Scene scene) {
        Lease lease = scene.await(scene.client.acquire(scene.renewingRequest()));
        scene.awaitEnd(scene.network.whenCalled(LockOperation.RENEW, 1));
        scene.await(lease.release());
        long renewals = scene.network.calls(LockOperation.RENEW);
        // two lease times pass
        scene.takeWhenFree(leaseTime());
        scene.takeWhenFree(leaseTime());
        scene.awaitFree();
        assertThat(scene.network.calls(LockOperation.RENEW)).isEqualTo(renewals);
    }

    @Test
    @DisplayName("B6: a lease survives failed renewals while it is valid, and is lost if none succeeds")
    default void losesOnlyWhenTimeIsOver() {
        try (Scene scene = new Scene(this)) {
            scene.network.next(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
            scene.network.next(LockOperation.RENEW, LockFault.breakOff());
            Lease lease = scene.await(scene.client.acquire(scene.renewingRequest()));
            scene.awaitEnd(scene.network.whenCalled(LockOperation.RENEW, Rounds.of(6, 4)));
            assertThat(lease.isValid()).isTrue();
        }
        try (Scene scene = Scene.withSkippingClock(this)) {
            scene.network.always(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
            Lease lease = scene.await(scene.client.acquire(scene.expiringRequest()));
            scene.awaitEnd(scene.network.whenCalled(LockOperation.RENEW, 3));
            scene.skipLeaseTime();
            LeaseLoss loss = scene.await(lease.lost());
            assertThat(loss.reason()).isEqualTo(LeaseLoss.Reason.EXPIRED);
            assertThat(loss.cause()).isNotNull();
            assertThat(lease.isValid()).isFalse();
            assertThat(scene.await(lease.release())).isFalse();
        }
    }

    @Test
    @DisplayName("B7: a lease that the server revoked is lost at the next renewal, for every subscriber")
    default void noticesThatTheLockWasTaken(Scene scene) {
        // In a store of records, the observer reads and then writes, and needs a gap between two renewals for both.
        Duration interval = leaseTime().dividedBy(5).multipliedBy(Rounds.of(1, 50));
        Lease lease = scene.await(scene.client.acquire(scene.request().renewalInterval(interval)));
        scene.await(scene.observer.release(scene.name, lease.token().holder()));
        scene.takeWhenFree(scene.request().leaseTime());
        LeaseLoss loss = scene.await(lease.lost());
        assertThat(loss.reason()).isEqualTo(LeaseLoss.Reason.TAKEN);
        assertThat(lease.isValid()).isFalse();
        assertThat(scene.await(lease.lost())).isEqualTo(loss);
        assertThat(scene.await(lease.release())).isFalse();
        assertThat(scene.isFree()).isFalse();
    }

    @Test
    @DisplayName("B15: a lease ends at maxHold, and the lock is released")
    default void endsAtTheLongestHold() {
        try (Scene scene = Scene.withSkippingClock(this)) {
            Duration maxHold = Scene.VALIDITY.plus(leaseTime());
            Duration held = scene.elapsed(() -> {
                Lease lease =
                        scene.await(scene.client.acquire(scene.renewingRequest().maxHold(maxHold)));
                scene.skip(Scene.VALIDITY);
                LeaseLoss loss = scene.await(lease.lost());
                assertThat(loss.reason()).isEqualTo(LeaseLoss.Reason.MAX_HOLD);
                assertThat(lease.isValid()).isFalse();
            });
            assertThat(held).isGreaterThanOrEqualTo(maxHold);
            scene.awaitFree();
        }
    }

    @Test
    @DisplayName("B7: withLock fails with LeaseLostException when the lease is lost")
    default void endsTheWorkWhenTheLeaseIsLost() {
        try (Scene scene = Scene.withSkippingClock(this)) {
            scene.network.always(LockOperation.RENEW, LockFault.loseReply());
            Sinks.One<Integer> end = Sinks.one();
            Mono<Integer> work = scene.network
                    .whenCalled(LockOperation.RENEW, 1)
                    .then(Mono.fromRunnable(scene::skipLeaseTime))
                    .then(end.asMono());

            assertThatThrownBy(() -> scene.await(scene.client.withLock(scene.expiringRequest(), lease -> work)))
                    .isInstanceOfSatisfying(
                            LeaseLostException.class,
                            e -> assertThat(e.loss().reason()).isEqualTo(LeaseLoss.Reason.EXPIRED));
            end.tryEmitEmpty().orThrow(); // work that cannot be cancelled keeps the lock until it ends
        }
    }

    private long validUntil(Lease lease) {
        return time().nanos() + lease.remaining().toNanos();
    }
}
