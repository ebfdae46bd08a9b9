package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AttemptResult;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A grant of the backend: one holder, a range of tokens and an expiry. Local hand-offs pass it from one lease to the
 * next. The client renews the grant and not the lease, so a reply counts for the lease that uses the grant at that
 * moment. Guarded by the monitor of its {@link NamedLock}. (F10)
 */
final class Grant {
    /**
     * While other clients wait, a batch of local hand-offs has this many times fewer leases. Its time stays, because a
     * tenth of it is shorter than one transaction on a network. (F11)
     */
    private static final int CONTENDED_DIVISOR = 10;

    private static final long MIN_RETRY_NANOS = 1_000_000;

    /** The holder that the backend stores. */
    final Holder holder;

    /** The earliest possible time of the grant. */
    final long since;

    private final AttemptResult.Granted reply;
    private final long requestedAbove;
    private int leases;
    private boolean contended;

    /** The time before the newest confirmed request was sent. */
    private LeaseClock.Timestamp sent;

    private long validUntil;

    /** Whether {@link #retryAt} replaces the regular time of the next renewal. */
    private boolean retrying;

    private long retryAt;
    private @Nullable Throwable lastFailure;

    /** Volatile for {@link RenewalBatcher}, which reads it without the monitor. */
    private volatile boolean ended;

    /** The end of a minimum hold time that renewals must cover. Volatile like {@link #ended}. (C11) */
    private volatile long keptUntil;

    /** The lease time that a lease has set for itself, or null. Volatile like {@link #ended}. (C12) */
    private volatile @Nullable Duration ownLeaseTime;

    /** The earliest renewal whose reply still counts. */
    private long countsFrom;

    Grant(Holder holder, AttemptResult.Granted reply, LockRequest request, LeaseClock.Timestamp sent, long validUntil) {
        this.holder = holder;
        this.reply = reply;
        this.sent = sent;
        this.validUntil = validUntil;
        since = sent.nanos();
        keptUntil = since;
        countsFrom = since;
        requestedAbove = request.tokenAbove();
        contended = reply.contended();
        // A grant for less than the lease time is renewed at once.
        retrying = validUntil - since < LeaseTerms.validityNanos(request);
        retryAt = since;
    }

    /** Stops renewals and hand-offs, because the grant is lost or is being returned. (B5) */
    void end() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    // Tokens and local hand-offs

    boolean isUnused() {
        return leases == 0;
    }

    boolean hasSeveralTokens() {
        return reply.tokens() > 1;
    }

    long takeToken() {
        return reply.token() + leases++;
    }

    /** Returns whether the next lease can go to this request. */
    boolean suits(LockRequest request, Step step) {
        // A backend that ignores tokenAbove is not asked forever: the guard rejects the token and says why.
        boolean wasRequested = isUnused() && request.tokenAbove() <= requestedAbove;
        return (wasRequested || request.tokenAbove() < reply.token() + leases) && isValid(request, step);
    }

    boolean mayHandOff(LockClientOptions options, Step step) {
        int maxLeases = Math.min(reply.tokens(), options.localHandOffLeases() / (contended ? CONTENDED_DIVISOR : 1));
        return !ended && !hasOwnLeaseTime() && leases < maxLeases && batchEndsIn(options, step) > 0;
    }

    long batchEndsIn(LockClientOptions options, Step step) {
        return since + options.localHandOffTime().toNanos() - step.now;
    }

    void markContended() {
        contended = true;
    }

    // Validity and renewal

    LeaseClock.Timestamp sent() {
        return sent;
    }

    /** Returns the end of validity for a lease. Each lease has its own drift margin, and so its own full validity. */
    long validUntil(long fullValidity) {
        return hasOwnLeaseTime() ? validUntil : sent.nanos() + Math.min(validUntil - sent.nanos(), fullValidity);
    }

    boolean isValid(LockRequest request, Step step) {
        return validUntil(LeaseTerms.validityNanos(request)) - step.now > 0
                && !sent.precedesSuspension(
                        step.wallAhead, request.driftMargin().toNanos());
    }

    /** Applies a confirmed renewal, unless a newer request was confirmed already. (B4) */
    void extend(LeaseClock.Timestamp renewalSent, long validityNanos) {
        long newerBy = renewalSent.nanos() - sent.nanos();
        // A coarse clock can give a new lease time the timestamp of the request before it.
        if (renewalSent.nanos() - countsFrom >= 0 && (newerBy > 0 || (newerBy == 0 && hasOwnLeaseTime()))) {
            sent = renewalSent;
            validUntil = renewalSent.nanos() + validityNanos;
            retrying = false;
            lastFailure = null;
        }
    }

    /** Plans another renewal after the delay, but before half of the remaining validity has passed. (B6) */
    void retryAfter(long delay, long remaining, Step step) {
        retrying = true;
        retryAt = step.now + Math.min(delay, Math.max(remaining / 2, MIN_RETRY_NANOS));
    }

    /** Returns the time of the next renewal for a lease with these terms. */
    long renewAt(long requestedInterval, long fullValidity) {
        if (retrying) {
            return retryAt;
        }
        long validity = validUntil - sent.nanos();
        // The backend may keep the lock for less than the lease time.
        long interval = validity < fullValidity ? Math.min(requestedInterval, validity / 3) : requestedInterval;
        // Rounding down to a sixteenth of the interval lets the renewals of many grants share a request.
        long due = sent.nanos() + interval;
        return due - Math.floorMod(due, Math.max(1, interval / 16));
    }

    void keepUntil(long end) {
        keptUntil = end;
    }

    boolean hasOwnLeaseTime() {
        return ownLeaseTime != null;
    }

    /** Sets the time that later renewals ask for. The grant then belongs to its current lease alone. */
    void askFor(Duration leaseTime, long fullValidity) {
        validUntil = validUntil(fullValidity);
        ownLeaseTime = leaseTime;
    }

    /** Prepares for a shorter renewal, which can take effect from now on, and without a reply. (B1) */
    void shorten(long validityNanos, Step step) {
        validUntil = step.now + Math.min(validUntil - step.now, validityNanos);
        countsFrom = step.now;
    }

    /** Never less than the lease time, so that renewals in any order leave the validity covered. (B1, C11) */
    Duration renewalTime(Duration requested, long now) {
        Duration leaseTime = Objects.requireNonNullElse(ownLeaseTime, requested);
        long minimum = keptUntil - now;
        return minimum > leaseTime.toNanos() ? Duration.ofNanos(minimum) : leaseTime;
    }

    void recordFailure(Throwable failure) {
        lastFailure = failure;
    }

    @Nullable
    Throwable lastFailure() {
        return lastFailure;
    }
}
