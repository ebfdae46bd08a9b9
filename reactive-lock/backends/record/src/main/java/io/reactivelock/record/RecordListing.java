package io.reactivelock.record;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * An optional capability of a {@link RecordStore}: a pass over its records in short steps, for operators. The rules of
 * {@code RecordStore} apply here too.
 */
@FunctionalInterface
public interface RecordListing {
    /**
     * Reads the next step of a pass. Records of free locks stay forever, so a step must limit the records that it
     * examines, not only the records that it returns. A pass omits stored values that are not lock records.
     *
     * @param prefix the start of the lock names, as plain text; empty for all locks
     * @param cursor null for the first step, then the previous step's {@link Page#next()}
     * @return the records of this step; never empty
     */
    Mono<Page> list(String prefix, @Nullable String cursor);

    /**
     * One step of a pass. Immutable and thread-safe.
     *
     * @param records the records by lock name; records of free locks are optional
     * @param next the cursor of the next step, or null after the last step
     */
    record Page(Map<String, LockRecord> records, @Nullable String next) {
        /**
         * Creates a step with a copy of the map.
         *
         * @param records the records by lock name; records of free locks are optional
         * @param next the cursor of the next step, or null after the last step
         */
        public Page {
            records = Map.copyOf(records);
        }
    }
}
