package io.reactivelock.spi;

import io.reactivelock.Holder;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a store's wait queue. Immutable and thread-safe.
 *
 * @param holder the holder that requests the lock
 * @param waitedFor the time in the queue by the server's clock, or null if the store does not record it
 */
public record ListedWaiter(Holder holder, @Nullable Duration waitedFor) {}
