package io.reactivelock.shedlock;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One run of a job, from {@code lock} to {@code unlock}. It has one lease throughout, so {@code extend} leaves no gap
 * and keeps the token.
 */
final class RunningJob {
    private static final Logger LOG = Loggers.getLogger(ReactiveLockProvider.class);

    /** The leases of all running jobs. Weak, because ShedLock lets a caller abandon an expired lock. */
    private static final Set<Lease> RUNNING =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final Lease lease;
    private final @Nullable OldLock old;
    private final JobTerms terms;
    private final JobLeases leases;
    private final HeldLock held;

    private RunningJob(HeldLock held, @Nullable OldLock old, JobTerms terms, JobLeases leases) {
        this.held = held;
        this.lease = held.lease();
        this.old = old;
        this.terms = terms;
        this.leases = leases;
    }

    static RunningJob start(HeldLock held, @Nullable OldLock old, JobTerms terms, JobLeases leases) {
        RunningJob job = new RunningJob(held, old, terms, leases);
        RUNNING.add(job.lease);
        job.lease.lost().subscribe(job::onLoss);
        return job;
    }

    /** Returns the lease of this thread's innermost job, and skips the other locks that the job has taken. */
    static Optional<Lease> innermostLease() {
        return ThreadLeases.all().reversed().stream()
                .map(BoundLease::lease)
                .filter(RUNNING::contains)
                .findFirst();
    }

    /** Waits for the store. Every call has a time limit, and a wait that no interrupt ends can drop no lease. */
    static <T> Optional<T> await(String action, String name, Mono<T> call) {
        try {
            return BlockingCalls.awaitUninterruptibly(call);
        } catch (RuntimeException e) {
            throw new LockException("could not " + action + " lock '" + name + "': " + e.getMessage(), e);
        }
    }

    SimpleLock newLock() {
        return new Handle();
    }

    private void onLoss(LeaseLoss loss) {
        LOG.warn("Lock '" + loss.name() + "' was lost before its job ended (" + loss.reason()
                + (loss.cause() == null ? "" : ", after " + loss.cause()) + "); another instance can start the job");
    }

    private void leaveThread() {
        RUNNING.remove(lease);
        held.detach();
    }

    private boolean extend(LockConfiguration next) {
        long since = terms.now();
        boolean isHeld = lease.isValid()
                && (old == null || old.extend(next))
                && (terms.keepAlive() || lease.holdAtMostFor(terms.rest(next.getLockAtMostFor(), since)))
                && await("extend", lease.name(), lease.renewFor(terms.leaseTime(next)))
                        .orElseThrow()
                && leases.keep(lease, terms.rest(next.getLockAtLeastFor(), since));
        if (!isHeld && old != null) {
            old.stopKeepAlive(); // ShedLock does not require an unlock after a refused extension
        }
        return isHeld;
    }

    /** Frees the old lock first, so that a new instance that gets the lease does not find the old lock held. */
    private void unlock() {
        try {
            if (old != null) {
                old.unlock();
            }
        } finally {
            await("release", lease.name(), lease.release());
        }
    }

    /** A rejected unlock is rarely repeated, and the lock must not be renewed forever. */
    private void requireBlockingThreadOrAbandon() {
        try {
            BlockingCalls.requireBlockingThread("ShedLock's unlock()");
        } catch (IllegalStateException e) {
            BlockingCalls.releaseInBackground(lease);
            if (old != null) {
                old.stopKeepAlive();
            }
            throw e;
        }
    }

    /**
     * ShedLock's reference, which each extension replaces. Unlike an {@code AbstractSimpleLock}, it can be unlocked
     * after a refused extension: ShedLock's executor does that, and the thread must leave the job.
     */
    private final class Handle implements SimpleLock {
        private final AtomicBoolean used = new AtomicBoolean();

        @Override
        public void unlock() {
            use();
            leaveThread();
            requireBlockingThreadOrAbandon();
            RunningJob.this.unlock();
        }

        @Override
        public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
            BlockingCalls.requireBlockingThread("ShedLock's extend()");
            // ShedLock's constructor checks the times. Only the durations are used, so the instant is arbitrary.
            LockConfiguration next = new LockConfiguration(Instant.EPOCH, lease.name(), lockAtMostFor, lockAtLeastFor);
            terms.check(next);
            use();
            boolean isExtended = false;
            try {
                isExtended = RunningJob.this.extend(next);
            } finally {
                used.set(isExtended);
            }
            return isExtended ? Optional.of(new Handle()) : Optional.empty();
        }

        private void use() {
            if (used.getAndSet(true)) {
                throw new IllegalStateException("lock '" + lease.name() + "' has already been unlocked or extended"
                        + "; unlock once, and use the lock that extend returns");
            }
        }
    }
}
