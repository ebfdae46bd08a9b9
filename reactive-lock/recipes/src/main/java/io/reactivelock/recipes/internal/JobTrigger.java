package io.reactivelock.recipes.internal;

import static io.reactivelock.recipes.internal.ScheduledJob.LOG;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun.Outcome;
import io.reactivelock.shared.internal.RefusableLease;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * One call of a {@link ScheduledJob} by its scheduler. It is pending until it runs or skips the job. Thread-safe. (I14)
 *
 * <pre>
 * an attempt                                   | the trigger
 * ---------------------------------------------+----------------------------------------------------------
 * claims the period                            | runs the job, and never retries
 * finds the period recorded by another trigger | skips
 * finds the lock held                          | skips
 * finds the lock held after an earlier failure | retries, because the holder may be a grant without a reply
 * fails transiently, or loses its lease        | retries
 * fails otherwise, or when no time is left     | fails
 * </pre>
 */
public final class JobTrigger {
    private static final String ALREADY_RUN = "its period has already run";

    private final ScheduledJob job;
    private final long period;
    private final long triggeredAt;
    private final RetryWindow window;
    private final PeriodClaim claim;
    private final JobAdvance fence;

    private volatile LastRun.@Nullable Run run;
    private volatile boolean isSkipped;
    private volatile boolean hasAttemptFailed;
    private volatile boolean wasHeld;
    private volatile boolean hasAcquired;

    /** The lease of the current attempt. A failure clears it, so that a claim that ends concurrently starts no work. */
    private final AtomicReference<@Nullable Lease> claiming = new AtomicReference<>();

    JobTrigger(ScheduledJob job, long period) {
        this.job = job;
        this.period = period;
        this.triggeredAt = job.now();
        this.window = new RetryWindow(job, period);
        this.claim = new PeriodClaim(job, window, period);
        this.fence = new JobAdvance(job, window);
    }

    /** Returns the request for the next attempt. */
    public LockRequest limit(LockRequest request) {
        return window.limit(request);
    }

    /** Emits whether the work may run under this lease of the job's lock. */
    public Mono<Boolean> claim(Lease lease) {
        return claim(lease, Mono.empty());
    }

    /**
     * Claims the period for work that advances its fence only with its first statement.
     *
     * @param advance advances the fence beforehand, to detect a rejected token while the period is still unclaimed
     */
    public Mono<Boolean> claim(Lease lease, Mono<Void> advance) {
        return Mono.defer(() -> {
                    claiming.set(lease);
                    if (!hasAcquired) {
                        hasAcquired = true;
                        window.restart(); // the wait for a lost grant may have left too little time for the notes
                    }
                    wasHeld = false;
                    return job.recordsPeriods() ? claimByRecord(lease, advance) : claimByHold(lease);
                })
                .flatMap(isClaimed ->
                        isClaimed ? lease.failIfLost().then(Mono.fromSupplier(() -> start(lease))) : Mono.just(false))
                .doOnTerminate(() -> {
                    // The minimum hold of a lease without work would block a retry, or the next period.
                    if (run == null && lease instanceof RefusableLease unused) {
                        unused.dropMinimumHold();
                    }
                })
                .onErrorStop(); // G11
    }

    private Mono<Boolean> claimByRecord(Lease lease, Mono<Void> advance) {
        return claim.claim(lease, Mono.defer(() -> fence.tryOnce(lease, advance)))
                .doOnNext(isClaimed -> {
                    if (!isClaimed) {
                        skip(ALREADY_RUN);
                    }
                })
                .onErrorResume(LockBackendException.class, e -> {
                    if (e.isTransient() || job.fallbackHold == null) {
                        return Mono.error(e);
                    }
                    LOG.warn(job + " cannot record its period, so only holdAtLeast separates its runs: "
                            + e.getMessage());
                    return claimByHold(lease);
                });
    }

    /** Returns the retries of a failed advance, which emit whether the database is back. They never fail. */
    public Optional<Mono<Boolean>> pendingAdvance() {
        return fence.pending();
    }

    private Mono<Boolean> claimByHold(Lease lease) {
        Duration hold = Objects.requireNonNull(job.fallbackHold);
        long due = job.periods.startOf(triggeredAt);
        Duration delay = Duration.ofMillis(job.now() - due);
        if (delay.compareTo(hold) < 0) {
            return job.lastRun.tryWriteStart(lease).thenReturn(true);
        }
        LOG.warn(job + " skips its run of " + Instant.ofEpochMilli(due) + ", which is " + Texts.duration(delay)
                + " late: another instance may have run it already; increase holdAtLeast (" + Texts.duration(hold)
                + "), or use a store with notes");
        skip("its trigger is late");
        return Mono.just(false);
    }

    private synchronized boolean start(Lease lease) {
        if (!claiming.compareAndSet(lease, null)) {
            return false;
        }
        run = job.lastRun.start(lease);
        return true;
    }

    private synchronized boolean abandonAttempt() {
        claiming.set(null);
        return isPending();
    }

    private void skip(String reason) {
        isSkipped = true;
        job.skipped(reason);
        job.warnIfTriggeredTwice(period);
    }

    /** Returns whether the trigger continues after a failed attempt. If not, the caller must {@link #end} it. */
    public boolean recoversFrom(Throwable failure) {
        if (!abandonAttempt()) {
            return false;
        }
        if (wasHeld && failure instanceof LockBackendException e && e.isOutcomeUnknown()) {
            window.restart();
        }
        wasHeld = false;
        hasAttemptFailed = true;
        return window.accepts(failure);
    }

    /** Waits for the next attempt if one is needed. Fails with the last failure if there is no time left. */
    public Mono<Void> afterAttempt() {
        return Mono.defer(() -> {
                    if (!isPending()) {
                        return Mono.empty();
                    }
                    wasHeld = !hasAttemptFailed;
                    hasAttemptFailed = false;
                    return wasHeld ? afterHeld() : window.pause();
                })
                .onErrorStop(); // G11
    }

    private Mono<Void> afterHeld() {
        if (!window.isRetrying() || !job.recordsPeriods()) {
            skip("its lock is held");
            return Mono.empty();
        }
        return claim.isTaken()
                .onErrorReturn(window::accepts, false)
                .flatMap(isTaken -> isTaken ? Mono.fromRunnable(() -> skip(ALREADY_RUN)) : window.pause());
    }

    /**
     * Like {@link #afterAttempt}, but also waits until the store answers, for a caller whose attempts occupy a shared
     * thread. The time until {@link #resume}, in which other jobs may have that thread, does not count as retrying.
     */
    public Mono<Void> suspend() {
        return afterAttempt()
                .then(Mono.defer(() -> isPending() ? window.retry(claim::isTaken) : Mono.just(false)))
                .flatMap(isTaken -> Mono.fromRunnable(isTaken ? () -> skip(ALREADY_RUN) : window::suspend));
    }

    /** Throws the last failure if no time is left, because a late attempt could make the next period's trigger skip. */
    public void resume() {
        window.resume();
    }

    boolean isRetrying() {
        return window.isRetrying();
    }

    public boolean isPending() {
        return run == null && !isSkipped;
    }

    /**
     * Logs, counts and stores the outcome. The result never fails, and ends within the wait time.
     *
     * @param failure null if the last attempt has completed
     */
    public Mono<Void> end(@Nullable Throwable failure) {
        return end(LastRun.outcome(failure), String.valueOf(failure));
    }

    Mono<Void> cancel() {
        return end(Outcome.CANCELLED, "the trigger was cancelled");
    }

    private Mono<Void> end(Outcome outcome, String reason) {
        if (outcome != Outcome.SUCCEEDED) {
            job.forgetTrigger(period);
        }
        if (abandonAttempt()) {
            LOG.warn(job + " did not start its run of " + Instant.ofEpochMilli(claim.period()) + " on this instance"
                    + (claim.mayBeRecorded() ? ", but that period may count as run: " : ": ") + reason);
            job.status.count(JobOutcome.MISSED);
        }
        LastRun.Run ended = run;
        if (ended == null) {
            return Mono.empty();
        }
        Mono<Void> success = outcome == Outcome.SUCCEEDED ? job.status.succeeded(claim.period()) : Mono.empty();
        job.status.count(outcome == Outcome.SUCCEEDED ? JobOutcome.SUCCEEDED : JobOutcome.FAILED);
        return Mono.when(ended.end(outcome), success);
    }
}
