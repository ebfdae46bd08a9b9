package io.reactivelock.integration;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.BlockingRequests;
import io.reactivelock.blocking.internal.Wait;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The lock of a previous registry, during a rollout.
 *
 * <p>A thread of its own takes, renews and unlocks it, because {@code JdbcLockRegistry} renews only for the owning
 * thread, and the user's thread is at work. That thread is never interrupted: an interrupted request could leave a lock
 * behind. Validity counts from before each request, as for a lease, so a stalled renewal shows as a loss.
 */
final class OldLock {
    private static final Logger LOG = Loggers.getLogger(OldLock.class);

    /** The default of Spring's registries, so that old and new instances have equal chances. */
    private static final Duration BETWEEN_TRIES = Duration.ofMillis(100);

    private final RenewableLockRegistry<? extends DistributedLock> registry;
    private final LockKey key;
    private final LockRequest request;
    private final Wait wait;
    private final CompletableFuture<Boolean> taken = new CompletableFuture<>();
    private final Sinks.Many<Order> orders = Sinks.many().replay().latest();
    private final CompletableFuture<Boolean> unlocked = new CompletableFuture<>();
    private volatile Duration ttl;
    private volatile long validUntil;
    private volatile boolean lost;
    private volatile @Nullable Lease lease;

    /** A request of the holder to the lock's thread: a new time to live, or null for the end. */
    private record Order(@Nullable Duration ttl, CompletableFuture<Boolean> done) {}

    private OldLock(
            RenewableLockRegistry<? extends DistributedLock> registry,
            LockKey key,
            LockRequest request,
            Duration ttl,
            Wait wait) {
        this.ttl = ttl;
        this.registry = registry;
        this.key = key;
        this.request = request;
        this.wait = wait;
    }

    /** Starts to take the lock. The caller must end with {@link #release} or {@link #abandon}. */
    static OldLock start(
            RenewableLockRegistry<? extends DistributedLock> registry,
            LockKey key,
            LockRequest request,
            Duration ttl,
            Wait wait) {
        OldLock lock = new OldLock(registry, key, request, ttl, wait);
        Thread.ofPlatform().name("reactive-lock-old-registry").daemon().start(lock::run);
        return lock;
    }

    /** Returns false if another holder has the old lock at the deadline. */
    boolean awaitTaken() throws InterruptedException {
        return wait.await(Mono.fromFuture(taken, true)
                        .timeout(wait.remaining().plus(request.waitTime()))
                        .onErrorMap(e -> new CannotAcquireLockException("could not acquire " + this, e)))
                .orElseThrow();
    }

    /** Lets the old lock expire after the lease has ended, so that a hung thread cannot keep it. */
    void renewOnlyDuring(Lease value) {
        lease = value;
    }

    boolean isValid() {
        if (validUntil - Wait.nanos() <= 0) {
            lost = true;
        }
        return !lost;
    }

    /** Renews for a new time to live, and returns false if the old lock is lost. */
    boolean extend(Duration next, Wait caller) throws InterruptedException {
        Order order = new Order(next, new CompletableFuture<>());
        orders.emitNext(order, Sinks.EmitFailureHandler.FAIL_FAST);
        long limit = Math.min(request.waitTime().toNanos(), Math.min(validUntil - Wait.nanos(), next.toNanos()));
        return caller.await(Mono.fromFuture(order.done(), true)
                        .timeout(Duration.ofNanos(Math.max(1, limit)))
                        .onErrorMap(e -> new DataAccessResourceFailureException("could not renew " + this, e)))
                .orElseThrow();
    }

    /** Unlocks, and returns false if the old registry reports a loss. */
    boolean release() {
        abandon();
        return BlockingCalls.awaitUninterruptibly(Mono.fromFuture(unlocked, true)
                        .timeout(request.waitTime())
                        .onErrorMap(e -> new DataAccessResourceFailureException("could not release " + this, e)))
                .orElseThrow();
    }

    /** Ends the tries, or unlocks, without waiting. */
    void abandon() {
        orders.emitNext(new Order(null, new CompletableFuture<>()), Sinks.EmitFailureHandler.FAIL_FAST);
    }

    private void run() {
        Lock lock;
        try {
            lock = take();
        } catch (InterruptedException | RuntimeException | Error e) {
            taken.completeExceptionally(e);
            return;
        }
        taken.complete(lock != null);
        if (lock != null) {
            try {
                renewUntilStopped();
            } finally {
                unlock(lock);
            }
        }
    }

    private @Nullable Lock take() throws InterruptedException {
        while (true) {
            DistributedLock lock = registry.obtain(key.text());
            long before = Wait.nanos();
            if (lock.tryLock(Duration.ZERO, ttl)) {
                confirm(before, ttl);
                return lock;
            }
            Duration remaining = wait.remaining();
            Duration pause = remaining.compareTo(BETWEEN_TRIES) < 0 ? remaining : BETWEEN_TRIES;
            if (remaining.isZero() || orderWithin(pause).isPresent()) {
                return null;
            }
        }
    }

    private void renewUntilStopped() {
        Duration pause = interval();
        while (true) {
            Order order = orderWithin(pause).orElseGet(() -> new Order(ttl, new CompletableFuture<>()));
            Duration next = order.ttl();
            if (next == null) {
                return;
            }
            Lease held = lease;
            if (isValid() && (held == null || held.isValid())) {
                pause = renew(next, order.done()) ? interval() : interval().dividedBy(8);
            } else {
                order.done().complete(false);
                pause = Wait.ENDLESS;
            }
        }
    }

    private Duration interval() {
        return BlockingRequests.renewalInterval(ttl, request.renewalInterval().orElseThrow());
    }

    private boolean renew(Duration next, CompletableFuture<Boolean> done) {
        long before = Wait.nanos();
        if (next.compareTo(ttl) < 0) { // a shorter time can take effect without a reply
            ttl = next;
            validUntil = before + Math.min(validUntil - before, validityNanos(next));
        }
        try {
            registry.renewLock(key.text(), next);
            if (isValid()) {
                confirm(before, next);
            }
            done.complete(isValid());
            return true;
        } catch (IllegalStateException refused) {
            lost = true;
            LOG.warn("Lost " + this, refused);
            done.complete(false);
        } catch (RuntimeException e) {
            LOG.warn("Could not renew " + this + "; retrying while it is valid", e);
            done.completeExceptionally(e);
        }
        return false;
    }

    private void confirm(long before, Duration confirmed) {
        ttl = confirmed;
        validUntil = before + validityNanos(confirmed);
    }

    /** Leaves the same share for the drift of the clocks as the lease does. */
    private long validityNanos(Duration time) {
        double margin =
                (double) request.driftMargin().toNanos() / request.leaseTime().toNanos();
        return (long) (time.toNanos() * (1 - margin));
    }

    private void unlock(Lock lock) {
        try {
            lock.unlock();
            unlocked.complete(true);
        } catch (ConcurrentModificationException expired) {
            unlocked.complete(false);
        } catch (RuntimeException e) {
            LOG.warn("Could not release " + this + "; it will expire", e); // the caller may have left
            unlocked.completeExceptionally(e);
        }
    }

    private Optional<Order> orderWithin(Duration time) {
        return BlockingCalls.awaitUninterruptibly(
                orders.asFlux().filter(order -> !order.done().isDone()).next().timeout(time, Mono.empty()));
    }

    @Override
    public String toString() {
        return "the old registry's lock for '" + key.name() + "'";
    }
}
