package io.reactivelock.memory;

import io.reactivelock.spi.WaitSignal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.FluxSink;

/** The locks or the permits of the in-memory server. Both kinds share one monitor, which guards all fields. */
final class MemoryLocks {
    private final Object monitor;
    private final long epochMicros;
    private final List<FluxSink<WaitSignal>> listeners;
    private final NavigableMap<String, MemoryLock> locks = new TreeMap<>();

    /** Pending signals. They are emitted outside the monitor, because listeners run user code. */
    private final List<WaitSignal> told = new ArrayList<>();

    private Map<String, MemoryLock> ofOtherKind = Map.of();

    /**
     * Creates the permits of a server, or its locks if the permits are given.
     *
     * @param epochMicros is added to the server's time to give the lowest token
     */
    MemoryLocks(List<FluxSink<WaitSignal>> listeners, @Nullable MemoryLocks permits, long epochMicros) {
        this.epochMicros = epochMicros;
        this.listeners = listeners;
        monitor = permits == null ? new Object() : permits.monitor;
        if (permits != null) {
            synchronized (monitor) {
                ofOtherKind = permits.locks;
                permits.ofOtherKind = locks;
            }
        }
    }

    /** Runs one atomic step of the server, and then emits the signals that it caused. */
    <T> T with(String name, Function<MemoryLock, T> step) {
        T result;
        List<WaitSignal> signals;
        synchronized (monitor) {
            result = step.apply(locks.computeIfAbsent(name, unseen -> new MemoryLock(told::add, epochMicros)));
            signals = List.copyOf(told);
            told.clear();
        }
        signals.forEach(signal -> listeners.forEach(listener -> listener.next(signal)));
        return result;
    }

    /** Returns whether a lock's name has permits, or the reverse. Call it inside a step. (I9) */
    boolean isUsedByOtherKind(String name, long now) {
        MemoryLock other = ofOtherKind.get(name);
        return other != null && other.isInUse(now);
    }

    /** Returns the next names with the prefix, in their order, whether their locks are held or free. */
    List<String> names(String prefix, @Nullable String after, int limit) {
        synchronized (monitor) {
            return (after == null ? locks.tailMap(prefix, true) : locks.tailMap(after, false))
                    .keySet().stream()
                            .takeWhile(name -> name.startsWith(prefix))
                            .limit(limit)
                            .toList();
        }
    }

    void forget() {
        synchronized (monitor) {
            locks.clear();
        }
    }
}
