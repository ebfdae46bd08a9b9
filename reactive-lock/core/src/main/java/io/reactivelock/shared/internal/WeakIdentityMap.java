package io.reactivelock.shared.internal;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Retains a value only while its key is reachable. A value must not refer to its key. Thread-safe. */
public final class WeakIdentityMap<V> {
    private final Map<Key, V> values = new ConcurrentHashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    /** Compares by identity, because an entity's own {@code equals} may load it, or match another instance. */
    private static final class Key extends WeakReference<Object> {
        private final int hash;

        Key(Object entity, @Nullable ReferenceQueue<Object> queue) {
            super(entity, queue);
            this.hash = System.identityHashCode(entity);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            Object entity = get();
            return this == other || (entity != null && other instanceof Key key && key.refersTo(entity));
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    public void put(Object key, V value) {
        forgetCollected();
        values.put(new Key(key, collected), value);
    }

    public @Nullable V get(Object key) {
        forgetCollected();
        return values.get(new Key(key, null));
    }

    private void forgetCollected() {
        for (Reference<?> gone = collected.poll(); gone instanceof Key old; gone = collected.poll()) {
            values.remove(old);
        }
    }

    public void remove(Object key) {
        values.remove(new Key(key, null));
    }

    public boolean isEmpty() {
        return values.isEmpty();
    }
}
