package io.reactivelock.fencing.r2dbc.internal;

import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Frees the buffers of results that an application drops without reading them. R2DBC has no method to close a result,
 * and a result stays readable after its connection has closed, so only the garbage collector can tell. Each new result
 * with rows frees those that were collected before it, which needs no thread. Thread-safe.
 */
final class UnreadResults {
    private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();
    private static final Set<Unread> UNREAD = ConcurrentHashMap.newKeySet();

    private UnreadResults() {}

    private static final class Unread extends PhantomReference<Object> {
        private final HeldResult result;

        Unread(Object handle, HeldResult result) {
            super(handle, COLLECTED);
            this.result = result;
        }
    }

    /** Discards a result after the collection of its handle, and returns the action that takes this back. */
    static Runnable track(Object handle, HeldResult result) {
        for (Reference<?> gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
            if (gone instanceof Unread dropped && UNREAD.remove(dropped)) {
                dropped.result.discard();
            }
        }
        Unread unread = new Unread(handle, result);
        UNREAD.add(unread);
        return () -> UNREAD.remove(unread);
    }
}
