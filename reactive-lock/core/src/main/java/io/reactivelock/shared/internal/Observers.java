package io.reactivelock.shared.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import reactor.core.Exceptions;

/** Passes an event to several observers of locks or of a guard. */
public final class Observers {
    private Observers() {}

    /** Calls all observers even if some fail, and then throws their failures. */
    public static <T> void callEach(List<T> observers, Consumer<T> event) {
        List<Throwable> failures = new ArrayList<>();
        for (T observer : observers) {
            try {
                event.accept(observer);
            } catch (Throwable failure) { // includes Error, and the checked exceptions that Kotlin can throw
                failures.add(failure);
            }
        }
        if (!failures.isEmpty()) {
            throw failures.size() == 1 ? Exceptions.propagate(failures.getFirst()) : Exceptions.multiple(failures);
        }
    }
}
