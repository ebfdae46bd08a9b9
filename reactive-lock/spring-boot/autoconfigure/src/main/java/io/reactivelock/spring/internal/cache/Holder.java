package io.reactivelock.spring.internal.cache;

import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.spring.internal.OptionalClasses;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import reactor.util.context.ContextView;

/**
 * The fenced, exclusive holder that calls a cached method.
 *
 * @param call null if the lock was acquired without the annotation
 * @param context null for a blocking holder
 */
record Holder(@Nullable LockedCall call, @Nullable ContextView context) {
    private static final boolean HAS_GUARD = OptionalClasses.has("io.reactivelock.fencing.internal.fence.FencedLeases");

    static @Nullable Holder ofThread() {
        return LockedCall.isThreadFenced() ? new Holder(LockedCall.ofThread(), null) : null;
    }

    static @Nullable Holder in(ContextView context) {
        LockedCall call = LockedCall.in(context);
        return call != null || (HAS_GUARD && !FencedLeases.anywhere(context).isEmpty())
                ? new Holder(call, context)
                : null;
    }

    /** Returns whether a cached method is itself the locked one, whose result no holder receives. */
    boolean isOutermostCallOf(Method method) {
        return call != null && call.isOutermostCallOf(method);
    }

    /** Evicts a key if the call fails, or if the current transaction does not commit. */
    void evictOnFailure(Cache cache, Object key) {
        if (OptionalClasses.TRANSACTIONS) {
            Evictions onRollback = context == null ? Rollbacks.onThread() : Rollbacks.in(context);
            if (onRollback != null) {
                onRollback.add(cache, key);
            }
        }
        if (call != null) {
            call.evictOnFailure(cache, key);
        }
    }
}
