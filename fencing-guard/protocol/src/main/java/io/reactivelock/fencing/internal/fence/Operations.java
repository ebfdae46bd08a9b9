package io.reactivelock.fencing.internal.fence;

import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The database-specific statements for the table of operation ids, with which {@code SqlOnce} makes work take effect
 * only once. A consumer is a namespace of ids. Any thread may call it, with arguments that it has validated.
 */
public interface Operations {
    /** Returns the statements of an id, which wait up to {@code maxWait} for a running attempt. */
    Operation of(String description, String consumer, String id, Duration maxWait);

    /** Deletes up to {@code limit} old ids of a consumer, or of all consumers for null, and emits their number. */
    Mono<Long> forget(String description, @Nullable String consumer, long ageSeconds, int limit);

    /**
     * Returns whether {@link Operation#open} may have lost a race with another attempt, and can be retried. That shows
     * as a serialization failure on PostgreSQL, and as a deadlock on MySQL.
     */
    boolean isOvertaken(Throwable error);

    /** The statements of one id. */
    interface Operation {
        /** Describes the operation, for error messages. */
        String description();

        /** Stores the id in a caller's transaction unless it is stored, after a wait for a running attempt. */
        Mono<Start> begin(MonitoredSession<?> monitored);

        /**
         * Begins a transaction without a fence, and does the job of {@link #begin} in the same round trip if it can.
         */
        Mono<Start> open(GuardTransaction<?> transaction, Isolation level);

        /** Stores the result in the transaction that has stored the id. */
        Mono<?> store(MonitoredSession<?> monitored, String result);

        /** Stores the result of a transaction at any isolation level, with its commit if that saves a round trip. */
        default Mono<?> storeLast(GuardTransaction<?> transaction, String result) {
            return store(transaction.monitored(), result);
        }

        /** Emits the committed result, if there is one. It waits for no attempt, and needs no transaction. */
        Mono<String> lookUp(MonitoredSession<?> monitored);
    }

    /**
     * The state in which a call finds its operation.
     *
     * @param isFirst whether the operation still has to run
     * @param result the stored result of an operation that is already done, or null if there is none
     */
    record Start(boolean isFirst, @Nullable String result) {}
}
