package io.reactivelock.pgguard;

import io.reactivelock.Lease;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.sql.internal.ConnectionTemplate;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import reactor.util.context.Context;

/**
 * The leases around a piece of work. Futures carry no context, so the work runs on a copy of its caller's Vert.x context,
 * which has this object among its local data. A guard's call turns it into a Reactor Context. Immutable. (E23)
 *
 * @param leases the leases from the outermost to the innermost
 * @param isUnchecked whether a write ignores all of them except its own
 */
record LockScope(List<Lease> leases, boolean isUnchecked) {
    static final LockScope NONE = new LockScope(List.of(), false);

    static LockScope current() {
        ContextInternal context = ContextInternal.current();
        Map<Object, Object> locals = context == null ? null : context.getLocal(ContextInternal.LOCAL_MAP);
        return locals != null && locals.get(LockScope.class) instanceof LockScope scope ? scope : NONE;
    }

    /**
     * Adds a lease. It leaves out the released ones, and a lost one that the new lease replaces, because a loop that
     * schedules itself from its work would collect them.
     */
    LockScope with(Lease inner) {
        List<Lease> all = new ArrayList<>(leases);
        all.removeIf(outer -> FencedLeases.isReleased(outer)
                || (!outer.isValid() && outer.name().equals(inner.name())));
        all.add(inner);
        return new LockScope(all, isUnchecked);
    }

    LockScope unchecked() {
        return new LockScope(leases, true);
    }

    /** Calls the work on a copy of the current context that has this scope, and completes on the current one. */
    <T> Future<T> run(Supplier<? extends Future<T>> work) {
        ContextInternal caller = ContextInternal.current();
        if (caller == null) {
            return Future.failedFuture(
                    new IllegalStateException("unchecked needs a Vert.x context; call it in the work of a lock"));
        }
        ContextInternal copy = caller.duplicate(true);
        copy.getLocal(ContextInternal.LOCAL_MAP, ConcurrentHashMap::new).put(LockScope.class, this);
        Promise<T> result = caller.promise();
        copy.dispatch(
                () -> Future.<T>future(begun -> work.get().onComplete(begun)).onComplete(result));
        return result.future();
    }

    /** Returns the Reactor Context of a call under this scope. Each {@code put} copies a Context, so a map comes first. */
    Context putInto(Context context) {
        Context all = context;
        if (leases.size() == 1) {
            all = leases.getFirst().putInto(context);
        } else if (!leases.isEmpty()) {
            Map<Object, Object> entries = new HashMap<>();
            leases.forEach(lease -> lease.putInto(Context.empty()).forEach(entries::put));
            all = context.putAllMap(entries);
        }
        return isUnchecked ? ConnectionTemplate.exempt(all) : all;
    }
}
