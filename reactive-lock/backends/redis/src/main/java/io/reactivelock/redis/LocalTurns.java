package io.reactivelock.redis;

import io.reactivelock.Holder;
import io.reactivelock.spi.WaitSignal;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.FluxSink;

/** Wakes waiters without a message from Redis, through the subscriptions of {@link RedisSignals}. */
final class LocalTurns {
    private final Set<FluxSink<WaitSignal>> listeners = new CopyOnWriteArraySet<>();
    private final Queue<Holder> due = new ConcurrentLinkedQueue<>();

    /** The drain loop's work counter. The thread that raises it from 0 emits. */
    private final AtomicInteger emitRequests = new AtomicInteger();

    /** Adds a subscription that Redis has confirmed. */
    void addListener(FluxSink<WaitSignal> listener) {
        listeners.add(listener);
    }

    /** Returns whether the subscription was a listener. */
    boolean removeListener(FluxSink<WaitSignal> listener) {
        return listeners.remove(listener);
    }

    /** Returns false if a turn would be lost. Waiters must not depend on one then. */
    boolean hasListener() {
        return !listeners.isEmpty();
    }

    /** Fixes the order of a turn. Calls no listener, so the caller may hold a monitor. */
    void add(Holder waiter) {
        due.add(waiter);
    }

    /** Emits the added turns in their order, unless another thread does. */
    void emit() {
        if (due.isEmpty() || emitRequests.getAndIncrement() != 0) {
            return;
        }
        for (int seen = 1; seen != 0; seen = emitRequests.addAndGet(-seen)) {
            for (Holder waiter = due.poll(); waiter != null; waiter = due.poll()) {
                WaitSignal turn = new WaitSignal.Turn(waiter);
                listeners.forEach(listener -> listener.next(turn));
            }
        }
    }
}
