package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.recipes.internal.GivenPeriod;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.unchecked.Unchecked;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs each call as a job of its own, with the lock name and the period from its arguments.
 *
 * @param jobs creates the call for a lock and the text of a period
 */
record GivenPeriodCall(LockedMethod method, NameTemplate period, BiFunction<LockRequest, String, LockedCalls.Call> jobs)
        implements LockedCalls.Call {
    /** Parses the attribute, and throws {@link IllegalArgumentException} if it cannot yield a period. */
    static NameTemplate periodOf(LockedMethod method) {
        String text = method.locked().period();
        if (!text.matches("\\{[\\w.]+}")) {
            throw new IllegalArgumentException("period must name a parameter, as in {day}, but was '" + text + "'");
        }
        NameTemplate period = NameTemplate.of(text, method.source(), true);
        GivenPeriod.requireType(period.placeholders().getFirst().type());
        return period;
    }

    @Override
    public @Nullable Object invoke(Supplier<CallLocks> names, Callable<?> body) throws Exception {
        return LockedMethod.isReactive(method.source())
                ? Uni.createFrom().deferred(Unchecked.supplier(() -> (Uni<?>) run(names.get(), body)))
                : run(names.get(), body);
    }

    private @Nullable Object run(CallLocks locks, Callable<?> body) throws Exception {
        String text = period.resolve(locks.arguments().toArray()).getFirst();
        return jobs.apply(locks.request(0), text).invoke(() -> locks, body);
    }
}
