package io.reactivelock.shedlock;

import io.reactivelock.Lease;
import io.reactivelock.blocking.HeldLock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The lock of the previous provider during a rollout. The lease's maximum hold time follows the last confirmed
 * extension. The job therefore loses its lease when old instances can start, even if the old store hangs. The old
 * provider can use a fenced {@code DataSource}, but its table is not the job's data.
 */
final class OldLock {
    private static final Logger LOG = Loggers.getLogger(ReactiveLockProvider.class);
    private static final long MIN_PERIOD_NANOS = 10_000_000;

    /** Leaves room for failed extensions. */
    private static final int EXTENSIONS_PER_TERM = 4;

    private final Lease lease;
    private final JobTerms terms;
    private final boolean isExtensible;

    /** Has its own thread, because a shared pool could queue an extension behind the job itself. */
    private final ScheduledThreadPoolExecutor keepAlive = new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().name("reactive-lock-shedlock-rollout").daemon().factory());

    /** No monitor, because the old provider blocks. */
    private final Lock turn = new ReentrantLock();

    // Guarded by turn
    private @Nullable SimpleLock lock;
    private LockConfiguration times;
    private long since;
    private boolean wasExtended;
    private @Nullable Future<?> extensions;

    private OldLock(
            SimpleLock lock, boolean isExtensible, LockConfiguration times, long since, Lease lease, JobTerms terms) {
        this.lock = lock;
        this.isExtensible = isExtensible;
        this.times = times;
        this.since = since;
        this.lease = lease;
        this.terms = terms;
    }

    /** Returns null if the lock is held. Many providers count from the job's start, so "since" is that time. */
    static @Nullable OldLock take(
            LockProvider provider, LockConfiguration job, long since, Lease lease, JobTerms terms) {
        Optional<SimpleLock> lock = HeldLock.unfenced(() -> provider.lock(job));
        if (lock.isEmpty()) {
            return null;
        }
        OldLock old = new OldLock(lock.get(), provider instanceof ExtensibleLockProvider, job, since, lease, terms);
        if (old.isExtensible && terms.keepAlive()) {
            lease.holdAtMostFor(terms.rest(job.getLockAtMostFor(), since));
            old.inTurn(old::scheduleExtensions);
        }
        return old;
    }

    private void inTurn(Runnable action) {
        turn.lock();
        try {
            HeldLock.unfenced(() -> {
                action.run();
                return true;
            });
        } finally {
            turn.unlock();
        }
    }

    private void scheduleExtensions() {
        if (extensions != null) {
            extensions.cancel(false);
        }
        long period = Math.max(MIN_PERIOD_NANOS, times.getLockAtMostFor().toNanos() / EXTENSIONS_PER_TERM);
        extensions =
                keepAlive.scheduleWithFixedDelay(() -> inTurn(this::keepAlive), period, period, TimeUnit.NANOSECONDS);
    }

    private void keepAlive() {
        try {
            extend(times.getLockAtMostFor(), terms.rest(times.getLockAtLeastFor(), since));
        } catch (RuntimeException e) {
            LOG.warn("Could not extend lock '" + lease.name() + "' of the old provider; trying again", e);
        }
    }

    /** Returns false if the old lock is lost. */
    boolean extend(LockConfiguration next) {
        if (!isExtensible) {
            return true;
        }
        turn.lock();
        try {
            long now = terms.now();
            if (!HeldLock.unfenced(() -> extend(next.getLockAtMostFor(), next.getLockAtLeastFor()))) {
                return false;
            }
            times = next;
            since = now;
            if (terms.keepAlive() && !keepAlive.isShutdown()) {
                scheduleExtensions();
            }
            return true;
        } finally {
            turn.unlock();
        }
    }

    private boolean extend(Duration atMost, Duration atLeast) {
        if (lock == null) {
            return false;
        }
        long sent = terms.now();
        lock = lock.extend(atMost, atLeast).orElse(null);
        wasExtended = true;
        if (lock == null) {
            LOG.warn("Lock '" + lease.name() + "' of the old provider has expired; ending the lease");
            stopKeepAlive();
        }
        lease.holdAtMostFor(lock == null ? Duration.ZERO : terms.rest(atMost, sent));
        return lock != null;
    }

    /** Does not block. The old lock then expires by itself. */
    void stopKeepAlive() {
        keepAlive.shutdown();
    }

    /**
     * Lets an extended lock expire at the end of its minimum. An unlock would count the rest of the minimum from the
     * extension with most providers, but from the start of the job with {@code usingDbTime()}.
     */
    void unlock() {
        stopKeepAlive();
        inTurn(() -> {
            SimpleLock last = lock;
            lock = null;
            if (last == null) {
                return;
            }
            Duration minimum = terms.rest(times.getLockAtLeastFor(), since);
            if (!wasExtended || minimum.toMillis() == 0) {
                last.unlock();
            } else if (last.extend(minimum, minimum).isEmpty()) {
                LOG.warn("Lock '" + lease.name() + "' of the old provider has expired before lockAtLeastFor");
            }
        });
    }
}
