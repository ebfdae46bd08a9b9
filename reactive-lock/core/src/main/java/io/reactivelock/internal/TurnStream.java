package io.reactivelock.internal;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The backpressure state of a nested call whose work is a {@code Flux}. If its consumer takes the same lock, the
 * consumer waits for the stream's end while the stream waits for demand. {@link ReadAhead} records the stream's
 * progress here, and {@link TurnScheduler} resolves that deadlock by letting the stream run ahead into a buffer. Only a
 * lock call inside {@code onNext} triggers that; a consumer on another thread times out. Every turn has one instance,
 * even if its work is not a stream. (A22)
 */
final class TurnStream {
    /** The number of buffered elements above which the consumer's lock calls fail. It limits the buffer's memory. */
    static final int MAX_READ_AHEAD = 100_000;

    static final String COLLECT_FIRST =
            "collect the stream before its consumer takes the lock, or move the consumer into the stream's work";

    enum State {
        /** The work is not a stream, or has not emitted, so no waiter can be its consumer. */
        SILENT,
        /** The work has emitted, or the turn lasts for a transaction in which a nested stream has emitted. */
        EMITTING,
        /** The stream has been more than {@link TurnStream#MAX_READ_AHEAD} elements ahead of the demand. */
        OVERFLOWED
    }

    /**
     * Describes the running stream at the moment when another call queued behind it.
     *
     * @param isConsumer whether that call was made inside the stream's {@code onNext}; false for a consumer that has
     *     switched threads
     * @param emitted the number of elements that the stream had finished emitting, or -1 if the call did not queue
     *     behind an emitting stream
     */
    record Arrival(boolean isConsumer, long emitted) {
        static final Arrival BEFORE_ANY_ELEMENT = new Arrival(false, -1);
    }

    final AtomicLong emitted = new AtomicLong();
    final AtomicLong demanded = new AtomicLong();

    /** Changes under the scheduler's monitor. */
    volatile State state = State.SILENT;

    /** Lets the stream run a limited distance ahead of the demand. It does nothing while no stream is subscribed. */
    volatile Runnable readAhead = () -> {};

    /** The thread that is inside the consumer's {@code onNext}, if any. */
    volatile @Nullable Thread emitter;

    boolean hasEmitted() {
        return state != State.SILENT;
    }

    /** Describes a call that the current thread queues behind this stream. */
    Arrival arrive() {
        return new Arrival(emitter == Thread.currentThread(), emitted.get());
    }

    /**
     * Returns whether a waiter is the consumer, or the stream has lacked demand ever since that waiter arrived. This
     * decides whether an expired try fails or is skipped.
     */
    boolean waitsFor(Arrival waiter) {
        long count = emitted.get();
        return waiter.isConsumer || (count > 0 && count == waiter.emitted && count >= demanded.get());
    }
}
