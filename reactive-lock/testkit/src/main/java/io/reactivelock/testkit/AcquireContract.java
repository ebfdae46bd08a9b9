package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Contract tests for acquiring a lock. */
interface AcquireContract extends LockSubjectSource {
    @Test
    @DisplayName("tryAcquire returns a valid lease with a token, or completes empty if the lock is held")
    default void tries(Scene scene) {
        Lease lease = scene.await(scene.client.tryAcquire(scene.request()));
        assertThat(lease.name()).isEqualTo(scene.name);
        assertThat(lease.token().value()).isPositive();
        assertThat(lease.isValid()).isTrue();
        assertThat(lease.remaining()).isPositive().isLessThan(scene.request().leaseTime());
        assertThat(scene.isFree()).isFalse();
        assertThat(scene.await(scene.client.tryAcquire(scene.request()).hasElement()))
                .isFalse();
    }

    @Test
    @DisplayName("An acquire waits until the lock is released, and gets a higher token")
    default void waitsForTheRelease(Scene scene) {
        Lease first = scene.acquired();
        Scene.Waiter waiter = scene.waiter();
        scene.await(first.release());
        Lease second = scene.await(waiter.lease);
        assertThat(second.token().value()).isGreaterThan(first.token().value());
        assertThat(second.isValid()).isTrue();
    }

    @Test
    @DisplayName("F7: an acquire times out after its wait time, reports the reason, and leaves nothing behind")
    default void givesUpAtTheDeadline(Scene scene) {
        Lease held = scene.acquired();
        long before = time().nanos();
        LockTimeoutException timeout = timeout(scene, leaseTime().dividedBy(5));
        assertThat(timeout.lockName()).isEqualTo(scene.name);
        assertThat(Duration.ofNanos(time().nanos() - before)).isGreaterThanOrEqualTo(timeout.waitTime());
        // some backends do not report the remaining lease time
        assertThat(timeout.heldFor().orElse(Duration.ZERO))
                .isLessThanOrEqualTo(scene.request().leaseTime());
        scene.await(held.release());
        scene.awaitFree();
    }

    /** Waits for a held lock until the timeout. Retries with twice the wait time if the server did not reply at all. */
    private static LockTimeoutException timeout(Scene scene, Duration waitTime) {
        Throwable end = catchThrowable(
                () -> scene.await(scene.client.acquire(scene.request().waitTime(waitTime))));
        if (end instanceof LockBackendException unanswered && unanswered.isOutcomeUnknown()) {
            return timeout(scene, waitTime.multipliedBy(2));
        }
        assertThat(end)
                .isInstanceOfSatisfying(
                        LockTimeoutException.class,
                        e -> assertThat(e.waitTime()).isEqualTo(waitTime));
        return (LockTimeoutException) end;
    }

    @Test
    @DisplayName("G3: each subscription is a separate attempt, with a new holder and a higher token")
    default void acquiresAnewOnEverySubscription(Scene scene) {
        Mono<Lease> acquire = scene.client.acquire(scene.request());
        Mono<Lease> attempt = scene.client.tryAcquire(scene.request());
        Lease first = scene.await(acquire);
        assertThat(scene.await(attempt.hasElement())).isFalse();
        scene.await(first.release());
        Lease second = scene.await(acquire);
        assertThat(second.token().value()).isGreaterThan(first.token().value());
        assertThat(second.token().holder()).isNotEqualTo(first.token().holder());
        scene.await(second.release());
        assertThat(scene.await(attempt).token().value())
                .isGreaterThan(second.token().value());
    }

    @Test
    @DisplayName("D4: the token is greater than the request's tokenAbove")
    default void asksForAHigherToken(Scene scene) {
        long above = 1L << 62;
        assertThat(scene.await(scene.client.acquire(scene.request().tokenAbove(above)))
                        .token()
                        .value())
                .isGreaterThan(above);
    }

    @Test
    @DisplayName("A1: if the reply to a grant is lost, the lock is released or obtained by a retry")
    default void survivesALostReply() {
        try (Scene scene = new Scene(this)) {
            scene.network.next(LockOperation.TRY_ACQUIRE, LockFault.loseReply());
            LockRequest impatient = scene.shortRequest().waitTime(Duration.ofMillis(200));
            assertThatThrownBy(() -> scene.await(scene.client.tryAcquire(impatient)))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.isOutcomeUnknown()).isTrue());
        }
        try (Scene scene = Scene.withSkippingClock(this)) {
            scene.network.next(
                    scene.acquireOperation(), LockFault.onReply(scene::skipLeaseTime), LockFault.loseReply());
            assertThat(scene.await(scene.client.acquire(scene.expiringRequest()).map(Lease::isValid)))
                    .isTrue();
        }
    }

    @Test
    @DisplayName("A1: a grant is released if the connection breaks before its reply")
    default void givesBackAfterABreak(Scene scene) {
        scene.network.next(LockOperation.TRY_ACQUIRE, LockFault.breakOff());
        assertThatThrownBy(() -> scene.await(scene.client.tryAcquire(scene.request())))
                .isInstanceOf(LockBackendException.class);
        scene.awaitFree();
    }

    @Test
    @DisplayName("A2: a request that reaches the server twice yields one grant and one token")
    default void takesOneGrantFromTwoCopies(Scene scene) {
        scene.network.next(scene.acquireOperation(), LockFault.duplicate());
        Lease lease = scene.acquired();
        assertThat(scene.tokenOf(lease.token().holder()))
                .isEqualTo(lease.token().value());
        assertThat(scene.await(lease.release())).isTrue();
        assertThat(scene.isFree()).isTrue();
    }

    @Test
    @DisplayName("A5: a grant that arrives after its lease time is rejected")
    default void refusesALateGrant() {
        try (Scene scene = Scene.withSkippingClock(this)) {
            LockRequest request = scene.expiringRequest();
            scene.network.next(LockOperation.TRY_ACQUIRE, scene.lateReply());
            assertThatThrownBy(() -> scene.await(scene.client.tryAcquire(request)))
                    .isInstanceOf(LockBackendException.class);
            scene.awaitFree();

            scene.network.next(scene.acquireOperation(), scene.lateReply());
            Duration remaining = scene.await(scene.client.acquire(request).map(Lease::remaining));
            assertThat(remaining).isPositive().isLessThanOrEqualTo(Scene.VALIDITY);
        }
    }

    @Test
    @DisplayName("A7: an acquire retries after a transient error and fails on a permanent error")
    default void triesAgainWhereThatHelps(Scene scene) {
        scene.network.next(scene.acquireOperation(), LockFault.refuse(Kind.TRANSIENT));
        scene.network.next(scene.acquireOperation(), LockFault.breakOff());
        scene.await(scene.acquired().release());
        assertThat(scene.network.calls(scene.acquireOperation())).isEqualTo(3);

        scene.network.next(scene.acquireOperation(), LockFault.refuse(Kind.PERMANENT));
        Replies.assertRefused(scene::acquired);
        assertThat(scene.network.calls(scene.acquireOperation())).isEqualTo(4);
        assertThat(scene.isFree()).isTrue();
    }

    @Test
    @DisplayName("A10: invalid arguments throw at call time")
    @SuppressWarnings({"NullAway", "DataFlowIssue"})
    default void refusesBadArguments(Scene scene) {
        assertThatThrownBy(() -> scene.client.acquire(null)).isInstanceOf(NullPointerException.class);
        assertThatThrownBy(() -> scene.client.tryAcquire(null)).isInstanceOf(NullPointerException.class);
        assertThatThrownBy(() -> scene.client.withLock(null, lease -> Mono.just(1)))
                .isInstanceOf(NullPointerException.class);
        assertThatThrownBy(() -> scene.client.withLock(scene.request(), null)).isInstanceOf(NullPointerException.class);
    }
}
