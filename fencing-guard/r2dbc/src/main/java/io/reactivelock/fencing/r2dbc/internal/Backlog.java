package io.reactivelock.fencing.r2dbc.internal;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The signals that a {@link GatedRequest} has read ahead of its subscriber's demand. Thread-safe. */
final class Backlog {
    private final Queue<Object> values = new ConcurrentLinkedQueue<>();
    private final AtomicInteger drains = new AtomicInteger();
    private final BooleanSupplier isWanted;
    private final Consumer<Object> emit;
    private volatile @Nullable Runnable end;

    Backlog(BooleanSupplier isWanted, Consumer<Object> emit) {
        this.isWanted = isWanted;
        this.emit = emit;
    }

    void add(Object value) {
        values.add(value);
        drain();
    }

    /** Runs an action after the last value has been emitted. */
    void endWith(Runnable signal) {
        end = signal;
        drain();
    }

    /** Emits the values that are wanted. One thread at a time does that, and also serves the calls of the others. */
    void drain() {
        if (drains.getAndIncrement() != 0) {
            return;
        }
        for (int missed = 1; missed != 0; missed = drains.addAndGet(-missed)) {
            Runnable signal = end;
            while (!values.isEmpty() && isWanted.getAsBoolean()) {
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
