package io.reactivelock.internal;

/** An entry of the {@link TimerQueue}. Locks, waiters and requests are entries themselves, so a timer allocates nothing. */
abstract class TimerEntry {
    /** The time on the monotonic clock. Guarded by the queue. */
    long due;

    /** The index in the queue's heap, or -1. Guarded by the queue. */
    int place = -1;

    /**
     * Called on the timer's thread after the entry has left the queue, possibly just after it was cancelled. It must not
     * run user code, which could delay the renewals of other locks. (G6)
     */
    abstract void onDue(long now);

    /** Called instead of {@link #onDue} if the queue closes first. */
    void onClose() {}
}
