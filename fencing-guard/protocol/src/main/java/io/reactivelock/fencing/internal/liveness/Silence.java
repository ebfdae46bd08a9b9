package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.sql.internal.drivers.LostPackets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A period in which the pending calls of one connection make no progress, with the evidence on whether the connection
 * is dead. {@link DeadConnectionDetector} creates it, and discards it at any progress. A wait for a pooled connection
 * has one too, without a socket or probes. Times are the detector's ticks of one second. Thread-safe, because probes
 * and socket readings report from other threads.
 */
final class Silence {

    /** The length at which the detector enables TCP keep-alive and starts to read the socket's state. */
    private static final int LONG_TICKS = 5;

    /**
     * The upper bound of the interval after which an activity probe is due. It leaves time for a reply before the
     * detector's warning.
     */
    private static final int MAX_PROBE_INTERVAL = 45;

    /**
     * The cap on the limit after the loss of the lease, whose statement is being cancelled anyway. It also applies if
     * no limit is configured.
     */
    private static final int LIMIT_AFTER_LEASE_LOSS = 15;

    /**
     * The time that {@link LostPackets#DEAD} retransmissions take on a fast network. It is the minimum silence even if
     * the operating system retransmits faster.
     */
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

    /**
     * Returns the silence that begins now, or null if no call waits for the server, the application holds one up, or
     * the calls were given up. The limit is rounded up to whole seconds, and zero means none.
     */
    static @Nullable Silence of(PendingCalls pendingCalls, Duration limit) {
        PendingCalls.Snapshot now = pendingCalls.snapshot();
        return now.needsServer() ? new Silence(pendingCalls, now, limit) : null;
    }

    /**
     * Returns whether the calls have progressed or stopped waiting, and records that for {@link #isOver}. Only a tick
     * may call it, because each call samples the socket's traffic.
     */
    boolean hasEnded() {
        isOver = !pendingCalls.snapshot().equals(start);
        return isOver;
    }

    /** Returns whether the last tick has found the end of this silence. */
    boolean isOver() {
        return isOver;
    }

    /**
     * Lets one tick pass, and enables TCP keep-alive when the silence becomes long. The loss of the lease starts the
     * limit again, so that the server can still be asked.
     */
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

    /** Restores the TCP keep-alive settings, so that they cannot fail a later borrower without a lock in an outage. */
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

    /**
     * Returns whether the limit has passed since the start of the silence, the last reported activity, or the loss of
     * the lease, whichever came last. The first tick can come right after a call starts, so it does not count.
     */
    synchronized boolean isAtLimit() {
        return sinceActivity > effectiveLimit();
    }

    private long effectiveLimit() {
        return isLeaseLost ? Math.min(limit, LIMIT_AFTER_LEASE_LOSS) : limit;
    }

    /** Returns whether an activity probe is due. The interval leaves time to retry a failed one before the limit. */
    synchronized boolean needsProbe() {
        return sinceProbe > Math.min(MAX_PROBE_INTERVAL, effectiveLimit() / 3);
    }

    synchronized void markProbed() {
        sinceProbe = 0;
    }

    /** Restarts the limit, because the server has reported the session as active. */
    synchronized void markActive() {
        sinceActivity = 0;
    }

    synchronized boolean hasUnacknowledgedPackets() {
        return unanswered > 0;
    }

    /**
     * Records a reading of the socket, and returns whether the connection is dead. Two readings must agree, because the
     * last acknowledgement can be in flight.
     *
     * @param packets the retransmissions or keep-alives in a row that the peer has not answered
     */
    synchronized boolean isProvenDead(int packets) {
        boolean isDead = Math.min(unanswered, packets) >= LostPackets.DEAD && length >= RETRANSMISSION_TICKS;
        unanswered = packets;
        return isDead;
    }

    /**
     * Fails the calls by resetting their connection, or by ending the wait for one. Returns false instead if that has
     * already happened, a call has ended, or the last tick has seen progress.
     */
    boolean giveUp() {
        return !isOver && pendingCalls.giveUp(start);
    }
}
