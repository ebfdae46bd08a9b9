package io.reactivelock.internal;

import io.reactivelock.LockObserver;
import java.util.function.Consumer;

/** Calls the observer and catches its exceptions. */
record Observation(LockObserver observer) {
    boolean isObserved() {
        return observer != LockObserver.NONE;
    }

    void report(Consumer<LockObserver> event) {
        if (isObserved()) {
            ForeignCode.run("A LockObserver threw an exception; the event is dropped", () -> event.accept(observer));
        }
    }
}
