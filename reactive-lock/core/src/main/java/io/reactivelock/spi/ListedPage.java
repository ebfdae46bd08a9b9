package io.reactivelock.spi;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One step of a {@link LockListing}. Immutable and thread-safe.
 *
 * @param locks the held or awaited locks that this step found
 * @param next the cursor of the next step, or null after the last step
 */
public record ListedPage(List<ListedLock> locks, @Nullable String next) {
    /**
     * Creates a step with a copy of the list.
     *
     * @param locks the held or awaited locks that this step found
     * @param next the cursor of the next step, or null after the last step
     */
    public ListedPage {
        locks = List.copyOf(locks);
    }
}
