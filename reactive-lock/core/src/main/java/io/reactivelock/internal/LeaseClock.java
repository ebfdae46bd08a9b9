package io.reactivelock.internal;

import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Scheduler;

/**
 * The monotonic clock and the wall clock of a client, both read from the scheduler that runs its timer.
 *
 * <p>A scheduler's time is monotonic in nanoseconds, and the wall clock in milliseconds. On Linux the monotonic clock
 * stops while the machine is suspended, and the wall clock continues. The wall clock may therefore end a lease, but
 * never lengthen one. (B10, B11)
 *
 * <p>A thread can be preempted between reading the two clocks. Both orders of reading are chosen so that a preemption
 * can hide a short suspension, but never invents one.
 */
final class LeaseClock {
    private static final long MAX_PREEMPTION_NANOS = 1_000_000;
    private static final int MAX_READS = 3;

    private final Scheduler scheduler;
    private final boolean suspendDetection;

    /**
     * A moment on both clocks.
     *
     * @param nanos the monotonic clock
     * @param wallAhead the wall clock minus the monotonic clock; zero without suspend detection
     */
    record Timestamp(long nanos, long wallAhead) {
        /** Returns whether the wall clock has gained more than the margin between this moment and a later reading. */
        boolean precedesSuspension(long laterWallAhead, long marginNanos) {
            return laterWallAhead - wallAhead > marginNanos;
        }
    }

    LeaseClock(Scheduler scheduler, boolean suspendDetection) {
        this.scheduler = scheduler;
        this.suspendDetection = suspendDetection;
    }

    long nanos() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    /** Returns the start of a request's validity. Reads the wall clock last, and again after a long preemption. (A5) */
    Timestamp timestamp() {
        long first = nanos();
        if (!suspendDetection) {
            return new Timestamp(first, 0);
        }
        long nanos = first;
        for (int reads = 1; ; reads++) {
            long wall = wall();
            long after = nanos();
            if (after - nanos <= MAX_PREEMPTION_NANOS || reads == MAX_READS) {
                return new Timestamp(first, wall - nanos);
            }
            nanos = after;
        }
    }

    /** Returns the time to compare with an earlier {@link #timestamp}. Reads the wall clock first. */
    Timestamp read() {
        long wall = suspendDetection ? wall() : 0;
        long nanos = nanos();
        return new Timestamp(nanos, suspendDetection ? wall - nanos : 0);
    }

    private long wall() {
        return TimeUnit.MILLISECONDS.toNanos(scheduler.now(TimeUnit.MILLISECONDS));
    }
}
