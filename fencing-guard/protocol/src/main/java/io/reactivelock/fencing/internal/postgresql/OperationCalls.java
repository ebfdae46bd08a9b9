package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.internal.fence.OperationLimits;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.List;

/**
 * The calls for long results and for the expiry of one consumer's operations. They complement {@link
 * PostgresCalls#once} and need no upgrade of the schema. The methods send nothing, and throw immediately for invalid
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

    /** Stores the result of an operation for its retries. Must be sent in the transaction that has recorded it. */
    static FenceCall remember(String resource, String operation, String result, int maxResult) {
        OperationLimits.requireResult(result, maxResult);
        return new FenceCall(
                "result of operation '" + excerpt(operation) + "' of '" + excerpt(resource) + "'",
                FenceSql.REMEMBER,
                0,
                List.of(resource, operation, result));
    }

    /** Deletes old operations of one resource in auto-commit, oldest first. Its row has their number. */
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
