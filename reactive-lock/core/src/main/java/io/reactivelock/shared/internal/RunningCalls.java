package io.reactivelock.shared.internal;

import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Counts running calls, so that a shutdown can reject new ones and wait for the rest. Thread-safe. */
public final class RunningCalls {
    private final Sinks.Empty<Void> drained = Sinks.empty();

    // Guarded by this
    private int calls;
    private boolean isDraining;

    /**
     * Returns whether a call may start. If so, the caller must {@link #leave} exactly once.
     *
     * @param isNested whether the call is part of a running one, which must be allowed to finish
     */
    public synchronized boolean enter(boolean isNested) {
        if (isDraining && !(isNested && calls > 0)) {
            return false;
        }
        calls++;
        return true;
    }

    public void leave() {
        synchronized (this) {
            if (--calls > 0 || !isDraining) {
                return;
            }
        }
        drained.tryEmitEmpty();
    }

    /** Stops accepting calls at once. The result completes when the running calls have ended. */
    public synchronized Mono<Void> drain() {
        isDraining = true;
        return calls > 0 ? drained.asMono() : Mono.empty();
    }
}
