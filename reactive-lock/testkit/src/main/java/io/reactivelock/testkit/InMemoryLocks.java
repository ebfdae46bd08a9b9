package io.reactivelock.testkit;

import io.reactivelock.spi.WaitSignal;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The locks of the in-memory server, under one monitor. */
final class InMemoryLocks {
    private final Consumer<WaitSignal> listeners;

    /** Guarded by this. */
    private final NavigableMap<String, InMemoryLock> locks = new TreeMap<>();

    /** Pending signals, guarded by this. They are emitted outside the monitor, because listeners run user code. */
    private final List<WaitSignal> told = new ArrayList<>();

    InMemoryLocks(Consumer<WaitSignal> listeners) {
        this.listeners = listeners;
    }

    /** Runs one atomic step of the server, and then emits the signals that it caused. */
    <T> T with(String name, Function<InMemoryLock, T> step) {
        T result;
        List<WaitSignal> signals;
        synchronized (this) {
            result = step.apply(locks.computeIfAbsent(name, unseen -> new InMemoryLock(told::add)));
            signals = List.copyOf(told);
            told.clear();
        }
        signals.forEach(listeners);
        return result;
    }

    /** Returns the next names with the prefix, in their order, whether their locks are held or free. */
    synchronized List<String> names(String prefix, @Nullable String after, int limit) {
        List<String> names = new ArrayList<>();
        for (String name : (after == null ? locks.tailMap(prefix, true) : locks.tailMap(after, false)).keySet()) {
            if (names.size() == limit || !name.startsWith(prefix)) {
                break;
            }
            names.add(name);
        }
        return names;
    }

    synchronized void forget() {
        locks.clear();
    }
}
