package io.reactivelock.shedlock;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.shedlock.JobLeases.Grant;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.jspecify.annotations.Nullable;

/**
 * A ShedLock provider that takes its locks from a {@link LockClient}. By default, the lock is renewed while the job
 * runs, and {@code lockAtMostFor} only limits the wait after a crash.
 *
 * <p>ShedLock's interfaces block: {@link #lock}, {@link SimpleLock#extend} and {@link SimpleLock#unlock} wait for the
 * store. They throw {@link IllegalStateException} on an event loop, and work on virtual threads. An interrupt does not
 * end a wait, and stays set. A failure of the store is a {@link LockException}, never an empty result.
 *
 * <p>A job's lease belongs to its thread, so a fenced {@code DataSource} checks the job's writes.
 *
 * <p>A provider is immutable and thread-safe. Every setter returns a changed copy. The provider does not close its
 * client. A running job keeps its lock when the client closes.
 */
@CheckReturnValue
public final class ReactiveLockProvider implements ExtensibleLockProvider {
    private final JobLeases leases;
    private final JobTerms terms;
    private final @Nullable FencingGuard guard;
    private final @Nullable LockProvider oldProvider;

    private ReactiveLockProvider(
            JobLeases leases, JobTerms terms, @Nullable FencingGuard guard, @Nullable LockProvider oldProvider) {
        this.leases = leases;
        this.terms = terms;
        this.guard = guard;
        this.oldProvider = oldProvider;
    }

    /**
     * Creates a provider with the defaults. ShedLock's lock name is the lock name of the client.
     *
     * @param locks the client
     * @return the provider
     */
    public static ReactiveLockProvider create(LockClient locks) {
        JobTerms terms = JobTerms.of(Objects.requireNonNull(locks, "locks"));
        return new ReactiveLockProvider(new JobLeases(locks, terms.clock()), terms, null, null);
    }

    /**
     * Returns the lease of the innermost job on this thread, even after its loss. It also works in a task that
     * {@link HeldLock#propagating} runs. Pass the lease to other threads yourself.
     *
     * <p>ShedLock does not call the provider for a job whose lock the thread already holds. A job that can be called
     * inside other jobs therefore uses {@link HeldLock#current(String)}.
     *
     * @return the lease, which the provider releases
     * @throws IllegalStateException if this thread holds no lock of such a provider
     */
    public static Lease currentLease() {
        return RunningJob.innermostLease()
                .orElseThrow(() -> new IllegalStateException("this thread holds no lock of a ReactiveLockProvider;"
                        + " call currentLease() inside the locked job, on its own thread"));
    }

    /**
     * Ends each lock at {@code lockAtMostFor}, even while its job runs, as ShedLock's own providers do. The lease is
     * then lost, and {@link SimpleLock#extend} moves this end.
     *
     * @return a changed copy
     */
    public ReactiveLockProvider withoutKeepAlive() {
        return new ReactiveLockProvider(leases, terms.withoutKeepAlive(), guard, oldProvider);
    }

    /**
     * Limits the lease time, which is {@code lockAtMostFor} by default. A shorter lease frees the lock of a dead
     * instance sooner, but is lost in a shorter outage of the store. It does not shorten {@code lockAtLeastFor}.
     *
     * @param value 1 s to 365 days
     * @return a changed copy
     */
    public ReactiveLockProvider maxLeaseTime(Duration value) {
        return new ReactiveLockProvider(leases, terms.maxLeaseTime(value), guard, oldProvider);
    }

    /**
     * Sets how long a call waits for each reply of the store or the guard. The default is 10 s. A due job waits
     * three times as long for a store that is away. The provider never waits for another holder.
     *
     * @param value positive, up to 365 days
     * @return a changed copy
     */
    public ReactiveLockProvider replyTimeout(Duration value) {
        return new ReactiveLockProvider(leases, terms.replyTimeout(value), guard, oldProvider);
    }

    /**
     * Interrupts the thread that took a lock when its lease is lost. {@link SimpleLock#unlock} on that thread clears
     * this interrupt, and no interrupt follows it. By default, a loss is only logged and visible in the lease.
     *
     * @return a changed copy
     */
    public ReactiveLockProvider interruptOnLoss() {
        return new ReactiveLockProvider(leases, terms.interruptOnLoss(), guard, oldProvider);
    }

    /**
     * Advances a fence before each job, so that the guard rejects the late writes of earlier runs. The lock name is the
     * resource. A job whose advance fails does not run. A fenced {@code DataSource} does not need this.
     *
     * @param value the guard of the storage that the jobs write to
     * @return a changed copy
     */
    public ReactiveLockProvider guard(FencingGuard value) {
        return new ReactiveLockProvider(leases, terms, Objects.requireNonNull(value, "guard"), oldProvider);
    }

    /**
     * Also takes each lock from the previous provider, so that old and new instances exclude each other during a
     * rollout. The lock of an {@link ExtensibleLockProvider} is kept alive together with the lease, and the lease is
     * lost with it. Other providers keep their locks by their own rules.
     *
     * @param value the provider of the old instances, without its {@code KeepAliveLockProvider}
     * @return a changed copy
     */
    public ReactiveLockProvider alsoLock(LockProvider value) {
        return new ReactiveLockProvider(leases, terms, guard, Objects.requireNonNull(value, "old provider"));
    }

    /**
     * Takes a lock if it is free, and blocks until the store has replied.
     *
     * @param configuration the lock name and its times
     * @return the lock, or empty if it is held, also by this instance
     * @throws IllegalArgumentException if the name is invalid, or the store cannot keep a lock for
     *     {@code lockAtLeastFor}
     * @throws IllegalStateException on an event loop
     * @throws LockException if the store or the guard fails; the job must not run
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        BlockingCalls.requireBlockingThread("ShedLock's lock()");
        long calledAt = terms.now();
        terms.check(configuration);
        return leases.take(
                        leases.client(terms, guard),
                        terms.request(configuration),
                        configuration.getLockAtLeastFor(),
                        calledAt)
                .flatMap(granted -> start(granted, configuration, calledAt));
    }

    /** Sets the minimum last, so that a job that does not start keeps no other instance from running it. */
    private Optional<SimpleLock> start(Grant grant, LockConfiguration configuration, long calledAt) {
        Lease lease = grant.held().lease();
        OldLock old = null;
        try {
            if (oldProvider != null) {
                old = OldLock.take(oldProvider, configuration, calledAt, lease, terms);
                if (old == null) {
                    release(grant);
                    return Optional.empty();
                }
            }
            Duration minimum = terms.rest(configuration.getLockAtLeastFor(), grant.at());
            boolean isHeld = minimum.isZero() || leases.keep(lease, minimum);
            // Without keep-alive, a job runs even after lockAtMostFor, as it does with ShedLock's providers.
            boolean isStartable = lease.isValid()
                    || (!terms.keepAlive()
                            && terms.rest(configuration.getLockAtMostFor(), calledAt)
                                    .isZero());
            if (!isHeld || !isStartable) {
                throw new LockException("lock '" + lease.name() + "' was lost before its job started"
                        + "; the job has not run, so look for an outage of the store or a pause");
            }
            return Optional.of(
                    RunningJob.start(grant.held(), old, terms, leases).newLock());
        } catch (RuntimeException | Error e) {
            undoAfter(e, () -> release(grant));
            if (old != null) {
                undoAfter(e, old::unlock);
            }
            throw e;
        }
    }

    private static void release(Grant grant) {
        Lease lease = grant.held().detach();
        RunningJob.await("release", lease.name(), lease.release());
    }

    private static void undoAfter(Throwable failure, Runnable undo) {
        try {
            undo.run();
        } catch (RuntimeException e) {
            failure.addSuppressed(e);
        }
    }
}
