package io.reactivelock.spring.internal.cache;

import io.reactivelock.spring.Locked;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.springframework.cache.Cache;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;

/** The keys that a call or a transaction has cached, and that its failure evicts. Thread-safe. */
final class Evictions {
    /** Bounds a job's memory. Beyond this number of keys in one cache, a failure clears that cache. */
    static final int MAX_KEYS = 10_000;

    /** By native cache and name, because a manager may return a new decorator each time. */
    private final IdentityHashMap<Object, Map<String, Keys>> caches = new IdentityHashMap<>(1);

    synchronized void add(Cache cache, Object key) {
        caches.computeIfAbsent(cache.getNativeCache(), _ -> new HashMap<>())
                .computeIfAbsent(cache.getName(), _ -> new Keys(cache, new HashSet<>()))
                .add(key);
    }

    synchronized void forget() {
        caches.clear();
    }

    void run() {
        drain().forEach(Keys::evict);
    }

    /** Leaves the event loop, on which a Redis cache would wait forever for its reply, and stop the renewals too. */
    Mono<Void> runAsync() {
        List<Keys> pending = drain();
        if (pending.isEmpty()) {
            return Mono.empty();
        }
        return Mono.<Void>fromRunnable(() -> pending.forEach(Keys::evict))
                .subscribeOn(Schedulers.boundedElastic())
                .doOnError(RejectedExecutionException.class, e -> pending.forEach(keys -> keys.report(e)))
                .onErrorComplete(RejectedExecutionException.class)
                .cache(); // a cancellation must not interrupt it
    }

    private synchronized List<Keys> drain() {
        List<Keys> pending = new ArrayList<>();
        caches.values().forEach(byName -> pending.addAll(byName.values()));
        caches.clear();
        return pending;
    }

    private record Keys(Cache cache, Set<Object> keys) {
        void add(Object key) {
            if (keys.size() <= MAX_KEYS) {
                keys.add(key);
            }
        }

        /** Unlike {@code clear} and {@code evict}, these methods do not wait for the commit of a transaction. */
        void evict() {
            if (keys.size() > MAX_KEYS) {
                attempt(cache::invalidate);
            } else {
                keys.forEach(key -> attempt(() -> cache.evictIfPresent(key)));
            }
        }

        /** A cache's failure must not replace that of the call. */
        private void attempt(Runnable eviction) {
            try {
                eviction.run();
            } catch (RuntimeException e) {
                report(e);
            }
        }

        void report(RuntimeException cause) {
            Loggers.getLogger(Locked.class)
                    .error(
                            "Could not evict a failed holder's values from the cache '" + cache.getName()
                                    + "'. Clear it, because it may contain changes that were rolled back.",
                            cause);
        }
    }
}
