package io.reactivelock.fencing.r2dbc.internal;

import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Frees the Netty buffers of results that an application drops without reading them. R2DBC has no method to close a
 * result, and a result stays readable after its connection has closed, so only garbage collection shows that it was
 * dropped. Each new {@link ReplayedResult} with rows frees those collected so far, which needs no thread. Thread-safe.
 */
final class UnreadResultCleaner {
    private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();
    private static final Map<Reference<?>, BufferedResult> UNREAD = new ConcurrentHashMap<>();

    private UnreadResultCleaner() {}

    /**
     * Discards all tracked results whose owners have been garbage-collected, whatever their connection, and then tracks
     * this one for a later call. Returns the action that stops tracking it without discarding it.
     */
    static Runnable track(Object owner, BufferedResult result) {
        for (Reference<?> collected = COLLECTED.poll(); collected != null; collected = COLLECTED.poll()) {
            BufferedResult dropped = UNREAD.remove(collected);
            if (dropped != null) {
                dropped.discard();
            }
        }
        Reference<?> unread = new PhantomReference<>(owner, COLLECTED);
        UNREAD.put(unread, result);
        return () -> UNREAD.remove(unread);
    }
}
