package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PendingCalls;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time for which the calls of one connection have not moved, and the evidence about it. Any movement ends a silence
 * and discards its evidence. All times are ticks of the {@link DeadConnectionDetector}. Thread-safe.
 */
final class Silence {

    /** The length from which the operating system is asked. Most calls end sooner, and cost nothing. */
    private static final int LONG_TICKS = 5;

    /** The longest time between two questions to the server. It leaves time for an answer before the warning. */
    private static final int MAX_PROBE_INTERVAL = 45;

    /** The limit after the loss of the lease, whose statement is being cancelled anyway. */
    private static final int LIMIT_AFTER_LEASE_LOSS = 15;

    /** The number of repeats without an answer that prove a connection dead. */
    private static final int RETRANSMISSIONS = 7;

    /** The time that those repeats take on a fast network. A system that repeats faster gets no less time. */
    private static final int RETRANSMISSION_TICKS = 25;

    final PendingCalls pendingCalls;
    private final PendingCalls.Snapshot start;
    private final long limit;

    // Guarded by this
    private long length;
    private long sinceActivity;
    private long sinceProbe;
    private boolean isLeaseLost;
    private int unanswered;

    private volatile boolean isOver;

    // Only a tick uses this
    private Runnable restore = () -> {};

    private Silence(PendingCalls pendingCalls, PendingCalls.Snapshot start, Duration limit) {
        this.pendingCalls = pendingCalls;
        this.start = start;
        this.limit = limit.isZero()
                ? Long.MAX_VALUE
                : limit.plusSeconds(1).minusNanos(1).toSeconds();
    }

    /** Returns the silence that begins now, or null if no call waits for the server. */
    static @Nullable Silence of(PendingCalls pendingCalls, Duration limit) {
        PendingCalls.Snapshot now = pendingCalls.snapshot();
        return now.needsServer() ? new Silence(pendingCalls, now, limit) : null;
    }

    /** Looks whether the calls have moved. Only a tick may look, because a socket samples its traffic between looks. */
    boolean hasEnded() {
        isOver = !pendingCalls.snapshot().equals(start);
        return isOver;
    }

    /** Tells whether the last tick has found the end of this silence. */
    boolean isOver() {
        return isOver;
    }

    /** Lets one tick pass. The loss of the lease starts the limit again, so that the server can still be asked. */
    void tick() {
        boolean isLostNow = pendingCalls.isLeaseLost();
        boolean hasBecomeLong;
        synchronized (this) {
            if (isLostNow && !isLeaseLost) {
                isLeaseLost = true;
                sinceActivity = 0;
            }
            sinceActivity++;
            sinceProbe++;
            hasBecomeLong = ++length == LONG_TICKS;
        }
        if (hasBecomeLong) {
            pendingCalls.socket().ifPresent(socket -> restore = socket.keepAlive());
        }
    }

    /** Takes the keep-alive back, so that it cannot fail a later borrower without a lock in an outage. */
    void restoreSocket() {
        restore.run();
    }

    synchronized long length() {
        return length;
    }

    synchronized boolean isLong() {
        return length >= LONG_TICKS;
    }

    synchronized long sinceActivity() {
        return sinceActivity;
    }

    synchronized boolean isLeaseLost() {
        return isLeaseLost;
    }

    /** The first tick comes up to a second after the start of a call, so it does not count. */
    synchronized boolean isAtLimit() {
        return sinceActivity > effectiveLimit();
    }

    private long effectiveLimit() {
        return isLeaseLost ? Math.min(limit, LIMIT_AFTER_LEASE_LOSS) : limit;
    }

    /** Tells whether the server must be asked now, so that a failed question can be repeated before the limit. */
    synchronized boolean needsProbe() {
        return sinceProbe > Math.min(MAX_PROBE_INTERVAL, effectiveLimit() / 3);
    }

    synchronized void markProbed() {
        sinceProbe = 0;
    }

    /** Notes that the server has shown the session at work. */
    synchronized void markActive() {
        sinceActivity = 0;
    }

    synchronized boolean hasUnacknowledgedPackets() {
        return unanswered > 0;
    }

    /**
     * Notes a reading of the socket. Two readings must agree, because the answer to the last repeat can be on its way.
     *
     * @param packets the repeats or keep-alives in a row that the peer has not answered
     */
    synchronized boolean isProvenDead(int packets) {
        boolean isDead = Math.min(unanswered, packets) >= RETRANSMISSIONS && length >= RETRANSMISSION_TICKS;
        unanswered = packets;
        return isDead;
    }

    /** Fails the calls and returns true, unless they have moved since the evidence was gathered. */
    boolean giveUp() {
        return !isOver && pendingCalls.giveUp(start);
    }
}
