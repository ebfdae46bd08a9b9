package io.reactivelock.mutiny.internal;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import java.util.Set;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Marks the Context of a transaction that no other transaction under the same locks can overlap. Only such a
 * transaction may make nested lock calls: they end before the commit, so a parallel transaction would read old data.
 */
public final class ExclusiveTransaction {
    private ExclusiveTransaction() {}

    private record Key(String lock) {}

    public static Context mark(Context context, Set<String> locks) {
        Context marked = context;
        for (String lock : locks) {
            marked = marked.put(new Key(lock), true);
        }
        return marked;
    }

    public static boolean covers(ContextView context, String lock) {
        return context.hasKey(new Key(lock));
    }

    public static boolean allows(ContextView context, LockRequest request) {
        return request.isReentrant()
                && covers(context, request.name())
                && Lease.current(context, request.name()).isPresent();
    }
}
