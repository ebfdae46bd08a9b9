package io.reactivelock.fencing.r2dbc.internal;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the values that a {@link TrackedRequest} reads ahead of its subscriber's demand, and emits them in order as
 * demand arrives. It prevents a deadlock when the subscriber waits for a commit or another statement, which in turn
 * waits for these values to be read. The driver's thread adds values, and any thread may drain them. It serves one
 * subscription, and has no size limit of its own.
 */
final class ReadAheadBuffer {
    private final Queue<Object> values = new ConcurrentLinkedQueue<>();
    private final AtomicInteger drains = new AtomicInteger();
    private final BooleanSupplier hasDemand;
    private final Consumer<Object> emit;
    private volatile @Nullable Runnable terminalSignal;

    ReadAheadBuffer(BooleanSupplier hasDemand, Consumer<Object> emit) {
        this.hasDemand = hasDemand;
        this.emit = emit;
    }

    void add(Object value) {
        values.add(value);
        drain();
    }

    /** Sets the action that signals completion or an error after the last value has been emitted. */
    void endWith(Runnable signal) {
        terminalSignal = signal;
        drain();
    }

    /**
     * Emits values while there is demand, and then the terminal signal if it is set and no value is left. If another
     * thread is draining, that thread does the work.
     */
    void drain() {
        if (drains.getAndIncrement() != 0) {
            return;
        }
        for (int missed = 1; missed != 0; missed = drains.addAndGet(-missed)) {
            Runnable signal = terminalSignal;
            while (!values.isEmpty() && hasDemand.getAsBoolean()) {
                emit.accept(values.remove());
            }
            if (signal != null && values.isEmpty()) {
                // The count stays above zero, so no later call signals again.
                signal.run();
                return;
            }
        }
    }
}
