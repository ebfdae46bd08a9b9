package io.reactivelock.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A reading of the server's clock that dates a later hand-off on the client's clock. The server read its clock after
 * the request was sent, so a hand-off at {@code serverTime + d} happened at {@code sent + d} or later. A signal that is
 * read late, from a buffer or after a pause, is thus never trusted for longer than the server keeps the lock. (F9)
 *
 * @param request the request whose drift margin applies
 * @param sent the time before the request was sent
 * @param serverTime the server's time in the reply
 */
record ServerTimeSample(LockRequest request, LeaseClock.Timestamp sent, Duration serverTime) {
    /** Covers rounding and a slow thread. A claim is too short for the whole drift margin. */
    private static final long CLAIM_MARGIN_NANOS = 5_000_000;

    /**
     * Returns the grant of a hand-off, or null if an attempt must confirm it: its age is unknown, half of its claim
     * time has passed, or the lease has no renewal that would extend the claim.
     */
    @Nullable
    Grant date(WaitSignal.HandOff handOff, Step step) {
        long passed = handOff.serverTime().minus(serverTime).toNanos();
        long claim = handOff.grant().leaseTime().toNanos();
        long age = Math.max(0, step.now - sent.nanos() - withoutDrift(passed));
        if (passed < 0 || age > claim / 2 || request.renewalInterval().isEmpty()) {
            return null;
        }
        long from = step.now - age;
        long validUntil = from + withoutDrift(claim) - Math.min(marginNanos(), CLAIM_MARGIN_NANOS);
        LeaseClock.Timestamp grantedAt = new LeaseClock.Timestamp(from, sent.wallAhead());
        Grant grant = new Grant(handOff.holder(), handOff.grant(), request, grantedAt, validUntil);
        return grant.isValid(request, step) ? grant : null;
    }

    /** Returns the shortest time on the client's clock that this time on the server's clock can take. (B16) */
    private long withoutDrift(long serverNanos) {
        double drift = (double) marginNanos() / request.leaseTime().toNanos();
        return serverNanos - (long) (serverNanos * drift);
    }

    private long marginNanos() {
        return request.driftMargin().toNanos();
    }
}
