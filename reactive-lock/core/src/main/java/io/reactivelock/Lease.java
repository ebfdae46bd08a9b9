package io.reactivelock;

import io.reactivelock.internal.LeaseContext;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * A grant of a lock to one holder for a limited time. A lease renews itself until it is released or lost, unless the
 * request turned renewal off.
 *
 * <p>A lease is thread-safe and is not bound to a thread: any code with the reference can use and release it. Nested
 * code can acquire the same lock again only with a {@linkplain LockRequest#reentrant() reentrant} request. Otherwise,
 * pass the lease to that code.
 */
public interface Lease {
    /** {@return the lock name} */
    String name();

    /** {@return the group under which observers count this lock} See {@link LockRequest#group}. */
    String group();

    /** {@return the fencing token of this lease} The token never changes, not even with a renewal. */
    FencingToken token();

    /**
     * {@return the holder that the backend stores in the lock's entry} After a hand-off inside the client, it can
     * differ from the holder of the {@link #token()}, which the guarded store records.
     */
    Holder backendHolder();

    /** {@return whether this lease {@linkplain LockRequest#reentrant() is nested} in another, whose token it shares} */
    default boolean isReentry() {
        return false;
    }

    /**
     * {@return the time for which the lease stays valid without another renewal, or zero if it is invalid} Validity is
     * measured on the monotonic clock. It starts before the request was sent, and excludes the drift margin.
     */
    Duration remaining();

    /**
     * {@return whether the holder may still assume that it holds the lock} Once false, the result stays false.
     *
     * <p>The process can pause right after this call, so a true result can be out of date when it is used. Only a write
     * that passes {@link #token()} to a guarded store is safe from such a pause.
     */
    boolean isValid();

    /**
     * Returns a signal for the loss of this lease.
     *
     * <p>Subscribing has no side effect, and all subscribers get the same signal, even late ones. The result emits one
     * value when the lease is lost, or completes empty when the lease is released. It never fails. Cancelling ends only
     * that subscription. A loss is delivered on the client's signal threads, where a slow subscriber cannot delay a
     * renewal.
     *
     * @return the loss, or empty after a release
     */
    @CheckReturnValue
    Mono<LeaseLoss> lost();

    /**
     * Checks for a loss before a step starts, as in {@code prepare().then(lease.failIfLost()).then(work)}. The signal
     * of {@link #lost()} alone can come too late for that, because it arrives on another thread.
     *
     * <p>Each subscription reads the clock, and sends no request. Completes at once if the lease is valid, and also
     * completes if it was released. Fails with {@link LeaseLostException} when a loss is delivered. Cancelling only
     * stops the wait for that.
     *
     * @return a {@code Mono} that completes unless the lease is lost
     */
    @CheckReturnValue
    default Mono<Void> failIfLost() {
        return Mono.defer(
                () -> isValid() ? Mono.empty() : lost().flatMap(loss -> Mono.error(new LeaseLostException(loss))));
    }

    /**
     * Renews the lease now, and replaces its {@link LockRequest#leaseTime lease time}. Later renewals ask for the new
     * time too. The drift margin follows it, and the renewal interval becomes shorter if it must. The token and the
     * maximum hold time stay the same. With an unchanged time, the call asks whether the backend still has the lock.
     *
     * <p>Each subscription sends a renewal. Emits true when the backend has confirmed it, and false if the lease has
     * ended. Fails with {@link LockBackendException} without a confirmation in the request's wait time, and with
     * {@link IllegalStateException} while another subscriber awaits a change of this lease. A shorter time applies at
     * once, and a longer time only with the confirmation. Cancelling only stops the wait. The result arrives on a
     * signal thread of the client.
     *
     * @param leaseTime at least 10 ms, and within {@link LockClient#leaseTimes()}
     * @return whether the lease is held with the new lease time
     * @throws UnsupportedOperationException by default; the leases of {@link LockClient#create} implement this method
     */
    @CheckReturnValue
    default Mono<Boolean> renewFor(Duration leaseTime) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement renewFor");
    }

    /**
     * Replaces the {@link LockRequest#holdAtLeast minimum hold time}. The new time counts from the subscription, and
     * may exceed the lease time. The token and the validity of a renewal stay the same.
     *
     * <p>Each subscription sends a renewal that covers the minimum. Emits true when the backend has confirmed it, so
     * that the minimum also holds if this process dies. Emits false if the lease has ended. Fails with
     * {@link LockBackendException} without a confirmation in the request's wait time, and with
     * {@link IllegalStateException} while another subscriber awaits a change. After any result but true, the previous
     * minimum applies. Cancelling only stops the wait. The result arrives on a signal thread of the client.
     *
     * @param time from zero, for no minimum, to the longest of {@link LockClient#leaseTimes()}
     * @return whether the lease is held with the new minimum
     * @throws IllegalStateException if the request turned renewal off
     * @throws UnsupportedOperationException by default; the leases of {@link LockClient#create} implement this method
     */
    @CheckReturnValue
    default Mono<Boolean> holdAtLeastFor(Duration time) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement holdAtLeastFor");
    }

    /**
     * Replaces the {@link LockRequest#maxHold maximum hold time} at once, without a request to the backend. The new
     * time counts from this call. A lease that has ended stays ended.
     *
     * @param time from zero, which loses the lease, to 365 days
     * @return whether the lease is valid afterwards
     * @throws UnsupportedOperationException by default; the leases of {@link LockClient#create} implement this method
     */
    default boolean holdAtMostFor(Duration time) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement holdAtMostFor");
    }

    /**
     * Releases the lock.
     *
     * <p>Nothing happens until the first subscription, which ends the lease: {@link #isValid()} turns false, renewal
     * stops and the release is sent. All subscriptions get the result of that one release. Cancelling stops the wait
     * for the result, but never the release.
     *
     * <p>Emits true if this release freed the lock, or left it to expire at the end of {@link LockRequest#holdAtLeast}.
     * Emits false if the lease was already lost. Fails with {@link LockBackendException} after a permanent failure, or
     * if the backend does not confirm the release within the request's wait time. The lock then expires at most one
     * lease time after its last renewal. The backend's reply is delivered on the backend's thread.
     *
     * @return whether the lock was held until this release
     */
    @CheckReturnValue
    Mono<Boolean> release();

    /**
     * Adds this lease to a Reactor Context, where {@link #current} and guards find it. {@link LockClient#withLock} does
     * this for you. After a manual acquire, use {@code work.contextWrite(lease::putInto)}.
     *
     * @param context the subscriber's context
     * @return a context that contains this lease
     */
    default Context putInto(Context context) {
        return LeaseContext.put(context, this);
    }

    /**
     * Finds the innermost lease that {@link LockClient#withLock} put into the Reactor Context.
     *
     * @param context the subscriber's context
     * @return the lease, or empty outside of {@code withLock}
     */
    static Optional<Lease> current(ContextView context) {
        return LeaseContext.innermost(context);
    }

    /**
     * Finds the lease that {@link LockClient#withLock} put into the Reactor Context for a lock name, even if locks are
     * nested.
     *
     * @param context the subscriber's context
     * @param name the lock name
     * @return the lease, or empty if the context has no lease with that name
     */
    static Optional<Lease> current(ContextView context, String name) {
        return LeaseContext.named(context, name);
    }
}
