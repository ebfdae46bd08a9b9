package io.reactivelock.recipes.internal;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.util.context.ContextView;

/**
 * The calls with a given period that one run of a job makes. They are part of that run, so a shutdown lets them start,
 * and the run is incomplete while one of their periods is. Thread-safe. (I16)
 */
final class NestedJobs {
    private static final ScopedValue<NestedJobs> ON_THREAD = ScopedValue.newInstance();

    private final Set<String> incomplete = ConcurrentHashMap.newKeySet();

    /** Returns those of the run in which a subscriber or the current thread is, or null outside a job. */
    static @Nullable NestedJobs ofCaller(ContextView context) {
        return context.getOrDefault(NestedJobs.class, ON_THREAD.isBound() ? ON_THREAD.get() : null);
    }

    <T> Flux<T> within(Flux<T> work) {
        return work.contextWrite(context -> context.put(NestedJobs.class, this));
    }

    <T, E extends Throwable> T within(ScopedValue.CallableOp<T, E> work) throws E {
        return ScopedValue.where(ON_THREAD, this).call(work);
    }

    void setComplete(ScheduledJob nested, boolean isComplete) {
        if (isComplete) {
            incomplete.remove(nested.request.name());
        } else {
            incomplete.add(nested.request.name());
        }
    }

    void requireComplete(ScheduledJob caller) {
        incomplete.stream().findAny().ifPresent(name -> {
            throw new IllegalStateException(caller + " is incomplete, because its call of '" + name + "' has failed,"
                    + " or was skipped while that lock was held or its next attempt was not due; if this happens in"
                    + " the last attempt, call it again or raise attempts");
        });
    }
}
