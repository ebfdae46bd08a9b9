package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.internal.fence.OperationLimits;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.List;

/**
 * The calls for long results and for the expiry of one consumer's operations, for drivers. They complement {@link
 * PostgresFence#once} and need no upgrade of the schema. The methods send nothing, and throw immediately for invalid
 * arguments. Thread-safe.
 */
final class OperationCalls {
    /** Skips locked rows, so that it does not wait for a concurrent call. */
    private static final String FORGET = """
            WITH deleted AS (
                DELETE FROM fencing_guard_operation WHERE ctid OPERATOR(pg_catalog.=) ANY (ARRAY(
                    SELECT ctid FROM fencing_guard_operation WHERE resource OPERATOR(pg_catalog.=) $1::pg_catalog.text
                    AND done_at OPERATOR(pg_catalog.<)
                        (pg_catalog.now() OPERATOR(pg_catalog.-) pg_catalog.make_interval(secs => $2::pg_catalog.int8))
                    ORDER BY done_at LIMIT $3::pg_catalog.int4 FOR UPDATE SKIP LOCKED))
                RETURNING 1)
            SELECT pg_catalog.count(*) FROM deleted""";

    private OperationCalls() {}

    /**
     * Returns the call that stores the result of an operation for its retries. Send it in the transaction that recorded
     * the operation.
     *
     * @param resource the resource or consumer that the operation belongs to
     * @param operation the operation
     * @param result the result to store
     * @param maxResult the most characters of the result
     * @return the call; its result is one row without a value
     */
    static FenceCall remember(String resource, String operation, String result, int maxResult) {
        OperationLimits.requireResult(result, maxResult);
        return new FenceCall(
                "result of operation '" + excerpt(operation) + "' of '" + excerpt(resource) + "'",
                FenceSql.REMEMBER,
                0,
                List.of(resource, operation, result));
    }

    /**
     * Returns the call that deletes old operations of one resource, oldest first. Send it in auto-commit.
     *
     * @param resource the resource or consumer that the operations belong to
     * @param age the age after which no retry can arrive, at least 1 second; rounded up to whole seconds
     * @param most the maximum number of operations to delete
     * @return the call; its result is one row with the number of deleted operations, a bigint
     */
    static FenceCall forget(String resource, Duration age, int most) {
        PostgresNames.requireName("resource", resource);
        long seconds = OperationLimits.ageInSeconds(age);
        return new FenceCall(
                "deletion of operations of '" + excerpt(resource) + "' older than " + Texts.duration(age),
                FORGET,
                0,
                List.of(resource, seconds, most));
    }
}
