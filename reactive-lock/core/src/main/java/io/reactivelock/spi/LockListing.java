package io.reactivelock.spi;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * An optional capability of a {@link LockDirectory}: a pass over all held or awaited locks, in short steps. The rules
 * of {@link LockBackend} apply here too.
 */
@FunctionalInterface
public interface LockListing {
    /**
     * Reads the next step of a pass, without changing anything. A step is short even if the store has millions of
     * locks, so that renewals do not wait for it. A step can be empty without being the last one.
     *
     * <p>A pass reports each lock that is held from its start to its end at least once, in any order. It can repeat a
     * lock, and can omit a lock that changes meanwhile.
     *
     * @param prefix the start of the lock names, as plain text; empty for all locks
     * @param cursor null for the first step, then the previous step's {@link ListedPage#next()}
     * @return the locks of this step; never empty
     */
    Mono<ListedPage> list(String prefix, @Nullable String cursor);
}
