package io.reactivelock.integration;

import io.reactivelock.Lease;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.Wait;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessResourceFailureException;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A thread's lease and old lock, from its first entry to its last {@code unlock}. Only that thread changes the hold,
 * for as long as it lives.
 */
final class Hold {
    private static final Duration BETWEEN_LOOKS_AT_THE_THREAD = Duration.ofSeconds(1);

    private final HeldLock held;
    private final Lease lease;
    private final @Nullable OldLock oldLock;
    private final LockRequest request;
    private final boolean renewing;
    private final Scheduler clock;
    private final long since;
    private final Disposable.Swap watch = Disposables.swap();

    /** The time to live that the stores have confirmed, or a shorter one that they may have. */
    private Duration ttl = Duration.ZERO;

    /** @param renewing whether the hold lasts until {@code unlock}, or else ends after its time to live */
    Hold(HeldLock held, @Nullable OldLock oldLock, LockRequest request, boolean renewing, Scheduler clock) {
        this.held = held;
        this.lease = held.lease();
        this.oldLock = oldLock;
        this.request = request;
        this.renewing = renewing;
        this.clock = clock;
        since = clock.now(TimeUnit.NANOSECONDS);
    }

    Lease lease() {
        return lease;
    }

    /** Starts the first time to live. Returns false if the hold is lost, which is final. */
    boolean start(Duration first) {
        ttl = first;
        return isValid() && (renewing || endAfter(first));
    }

    /**
     * Starts the time to live again in the stores, which also reveals a lock that they have lost. A hold that renews
     * itself outlasts an outage while it is valid, unless the caller needs more time than the stores have.
     *
     * @return false if the hold is lost, which is final
     * @throws DataAccessResourceFailureException if a store does not confirm the time
     */
    boolean extend(Duration next, Duration leaseTime, Wait wait) throws InterruptedException {
        if (!isValid() || !(renewing || endAfter(next))) {
            return false;
        }
        boolean needsMore = !renewing || next.compareTo(ttl) > 0;
        ttl = next.compareTo(ttl) < 0 ? next : ttl;
        Mono<Boolean> renewal = lease.renewFor(leaseTime)
                .onErrorMap(
                        LockException.class,
                        e -> new DataAccessResourceFailureException(
                                "the store did not confirm the renewal of lock '" + lease.name() + "'", e));
        try {
            if (wait.await(renewal).orElseThrow() && (oldLock == null || oldLock.extend(next, wait))) {
                ttl = next;
            }
        } catch (DataAccessResourceFailureException e) {
            if (needsMore && isValid()) {
                throw e;
            }
        }
        return isValid();
    }

    /** Ends the lease with a loss, but no later than the template's maximum hold time. */
    private boolean endAfter(Duration time) {
        Duration allowed = request.maxHold()
                .map(longest -> longest.minusNanos(clock.now(TimeUnit.NANOSECONDS) - since))
                .filter(rest -> rest.compareTo(time) < 0)
                .orElse(time);
        return lease.holdAtMostFor(allowed.isNegative() ? Duration.ZERO : allowed);
    }

    private boolean isValid() {
        return lease.isValid() && (oldLock == null || oldLock.isValid());
    }

    /**
     * Ends the hold if the current thread dies without an unlock. The lock first lasts for its time to live, because
     * other threads may still use the lease.
     */
    void ifOrphaned(Runnable letOthersIn) {
        Thread owner = Thread.currentThread();
        watch.update(Mono.delay(BETWEEN_LOOKS_AT_THE_THREAD, clock)
                .repeat(owner::isAlive)
                .then(Mono.defer(() -> {
                    if (renewing) {
                        endAfter(ttl);
                    }
                    return lease.lost();
                }))
                .doOnSuccess(loss -> {
                    abandon();
                    letOthersIn.run();
                })
                .subscribe());
    }

    /** Releases the lease and then the old lock, whichever fails. A loss outranks a failed release. */
    void release() {
        watch.dispose();
        held.detach();
        boolean kept = isValid();
        RuntimeException failure = null;
        try {
            kept &= releaseLease();
        } catch (RuntimeException e) {
            failure = e;
        }
        try {
            kept &= oldLock == null || oldLock.release();
        } catch (RuntimeException e) {
            if (failure == null) {
                failure = e;
            } else {
                failure.addSuppressed(e);
            }
        }
        if (!kept) {
            throw new ConcurrentModificationException(
                    // The first sentence is that of Spring's registries, for which logs are searched.
                    "Lock was released in the store due to expiration. Lock '" + lease.name()
                            + "' was lost before its unlock; another holder may have changed its data",
                    failure);
        }
        if (failure != null) {
            throw failure;
        }
    }

    private boolean releaseLease() {
        Duration replyLimit = request.waitTime();
        String message = "the store did not confirm the release of lock '" + lease.name() + "'";
        return BlockingCalls.awaitUninterruptibly(lease.release()
                        .onErrorMap(LockException.class, e -> new DataAccessResourceFailureException(message, e))
                        .timeout(
                                replyLimit,
                                Mono.error(() -> new DataAccessResourceFailureException(
                                        message + " within " + Texts.duration(replyLimit)))))
                .orElseThrow();
    }

    /** Releases both locks without waiting. */
    void abandon() {
        BlockingCalls.releaseInBackground(held.detach());
        if (oldLock != null) {
            oldLock.abandon();
        }
    }
}
