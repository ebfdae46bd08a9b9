package io.reactivelock.integration;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.BlockingRequests;
import io.reactivelock.blocking.internal.Wait;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuard;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The settings of a registry, and the order of a thread's first entry: the old lock, then the lease. */
final class Acquirer {
    private static final Logger LOG = Loggers.getLogger(LeaseLockRegistry.class);
    private static final Duration LONGEST_AGE = Duration.ofDays(365);

    private final LockClient locks;
    private final LockRequest template;
    private final BlockingLockClient unguarded;
    private final @Nullable FencingGuard guard;
    private final @Nullable RenewableLockRegistry<? extends DistributedLock> old;
    private volatile boolean renewing;

    Acquirer(
            LockClient locks,
            LockRequest template,
            @Nullable FencingGuard guard,
            @Nullable RenewableLockRegistry<? extends DistributedLock> old) {
        this.locks = locks;
        this.template = template.nonReentrant(); // the registry counts its own re-entries
        this.unguarded = BlockingLockClient.create(locks).withoutInterruptOnLoss();
        this.guard = guard;
        this.old = old;
        renewing = template.renewalInterval().isPresent();
    }

    Acquirer withGuard(FencingGuard value) {
        return copy(value, old);
    }

    Acquirer withOld(RenewableLockRegistry<? extends DistributedLock> value) {
        return copy(guard, value);
    }

    private Acquirer copy(
            @Nullable FencingGuard newGuard, @Nullable RenewableLockRegistry<? extends DistributedLock> newOld) {
        Acquirer copy = new Acquirer(locks, template, newGuard, newOld);
        copy.renewing = renewing;
        return copy;
    }

    void turnRenewalOn() {
        renewing = true;
    }

    /** A failure is only logged: Spring's registries never throw here, and the client's own sweep follows anyway. */
    void expireUnused(long age) {
        if (old instanceof ExpirableLockRegistry<?> expirable) {
            expirable.expireUnusedOlderThan(age);
        }
        Duration unused = Duration.ofMillis(Math.min(Math.max(0, age), LONGEST_AGE.toMillis()));
        Mono<Void> deletion = locks.forgetUnused(LockKey.start(template.name()), unused)
                .doOnError(e -> LOG.warn("Could not delete the unused locks of registry '" + template.name() + "'", e))
                .onErrorComplete();
        if (BlockingCalls.isOnEventLoop()) {
            deletion.subscribe();
        } else {
            BlockingCalls.awaitUninterruptibly(deletion);
        }
    }

    Duration defaultTtl() {
        return template.leaseTime();
    }

    LockKey key(Object lockKey) {
        return LockKey.of(template.name(), lockKey);
    }

    /** The lease always renews, so a lock can outlast the store's longest lease. {@link Hold} ends it in time. */
    LockRequest request(LockKey key, Duration ttl) {
        Duration checked = LockRequest.of(key.name()).leaseTime(ttl).leaseTime();
        Duration interval =
                template.renewalInterval().orElse(template.leaseTime().dividedBy(3));
        return BlockingRequests.of(
                template.name(key.name()), BlockingRequests.leaseTime(checked, locks.leaseTimes()), interval);
    }

    /** Returns empty if another holder has the lock at the deadline. Keeps nothing unless it returns a hold. */
    Optional<Hold> acquire(LockKey key, LockRequest request, Duration ttl, Wait wait) throws InterruptedException {
        if (old == null) {
            return lease(request, wait).map(lease -> hold(lease, null, request, ttl));
        }
        OldLock oldLock = OldLock.start(old, key, request, ttl, wait);
        Optional<HeldLock> lease = Optional.empty();
        try {
            if (!oldLock.awaitTaken()) {
                return Optional.empty();
            }
            lease = lease(request, wait);
            if (lease.isEmpty()) {
                oldLock.release();
            }
        } finally {
            if (lease.isEmpty()) {
                oldLock.abandon();
            }
        }
        return lease.map(granted -> hold(granted, oldLock, request, ttl));
    }

    /** Only a registry with a guard fences: its keys often name messages or roles, which need no row of a fence. */
    private Optional<HeldLock> lease(LockRequest request, Wait wait) throws InterruptedException {
        BlockingLockClient client = guard == null ? unguarded.unfenced() : unguarded.guard(guard);
        try {
            return (wait.interruptible() ? client : client.uninterruptibleWaits())
                    .tryAcquire(request, wait.remaining());
        } catch (CancellationException e) {
            if (e.getCause() instanceof InterruptedException interrupt) {
                Thread.interrupted();
                throw interrupt;
            }
            throw e;
        } catch (LockException | FencingException e) {
            throw new CannotAcquireLockException(
                    "could not acquire lock '" + request.name() + "': " + e.getMessage(), e);
        }
    }

    private Hold hold(HeldLock held, @Nullable OldLock oldLock, LockRequest request, Duration ttl) {
        Lease lease = held.lease();
        if (oldLock != null) {
            oldLock.renewOnlyDuring(lease);
        }
        Scheduler clock = locks.options().scheduler().orElseGet(Schedulers::parallel);
        Hold hold = new Hold(held, oldLock, request, renewing, clock);
        if (!hold.start(ttl)) {
            hold.abandon();
            throw new CannotAcquireLockException(
                    "lock '" + lease.name() + "' was lost before the thread received it; try again");
        }
        return hold;
    }
}
