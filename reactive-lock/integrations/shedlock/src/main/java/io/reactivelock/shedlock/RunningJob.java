package io.reactivelock.shedlock;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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

    /** The jobs of a thread, the innermost last. Weak, because ShedLock lets a caller abandon an expired lock. */
    private static final ThreadLocal<@Nullable List<WeakReference<RunningJob>>> JOBS = new ThreadLocal<>();

    final Lease lease;
    private final @Nullable OldLock old;
    private final JobTerms terms;
    private final JobLeases leases;
    private final HeldLock held;
    private volatile boolean ended;

    private RunningJob(HeldLock held, @Nullable OldLock old, JobTerms terms, JobLeases leases) {
        this.held = held;
        this.lease = held.lease();
        this.old = old;
        this.terms = terms;
        this.leases = leases;
    }

    static RunningJob start(HeldLock held, @Nullable OldLock old, JobTerms terms, JobLeases leases) {
        RunningJob job = new RunningJob(held, old, terms, leases);
        List<RunningJob> jobs = jobsOfThisThread();
        jobs.add(job);
        store(jobs);
        job.lease.lost().subscribe(job::onLoss);
        return job;
    }

    static RunningJob innermost() {
        List<RunningJob> jobs = jobsOfThisThread();
        if (jobs.isEmpty()) {
            throw new IllegalStateException("this thread holds no lock of a ReactiveLockProvider; call currentLease()"
                    + " inside the locked job, on its own thread");
        }
        return jobs.getLast();
    }

    static RunningJob named(String name) {
        return jobsOfThisThread().stream()
                .filter(job -> job.lease.name().equals(name))
                .reduce((outer, inner) -> inner)
                .orElseThrow(() -> new IllegalStateException("this thread does not hold lock '" + name
                        + "' of a ReactiveLockProvider; call currentLease inside the locked job, on its own thread"));
    }

    private static List<RunningJob> jobsOfThisThread() {
        List<RunningJob> jobs = new ArrayList<>();
        for (WeakReference<RunningJob> known :
                Objects.requireNonNullElse(JOBS.get(), List.<WeakReference<RunningJob>>of())) {
            RunningJob job = known.get();
            if (job != null && !job.ended) {
                jobs.add(job);
            }
        }
        return jobs;
    }

    private static void store(List<RunningJob> jobs) {
        if (jobs.isEmpty()) {
            JOBS.remove();
        } else {
            JOBS.set(jobs.stream().map(WeakReference::new).toList());
        }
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
        ended = true;
        held.detach();
        store(jobsOfThisThread());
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
