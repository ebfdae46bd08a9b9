package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.fence.Operations;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Stores the ids and results of idempotent operations in the table {@code fencing_guard_operation}, for {@code Once}
 * and the idempotency filters. Immutable, and called from any thread.
 *
 * <p>An attempt inserts its id in the transaction of its work, so both commit or neither does. A concurrent attempt
 * with the same id waits for that transaction, up to the lock timeout, because only its outcome shows whether the work
 * is done.
 */
record PostgresOperations(CallRunner<?> runner, PostgresDialect dialect) implements Operations {
    /** Keeps a pipelined statement from committing by itself, if the transaction has not begun or has ended. */
    private static final String IF_OPEN =
            " WHERE pg_catalog.current_setting('fencing_guard.own', true) OPERATOR(pg_catalog.=) 'open'";

    /** Stores a result with an upsert. An UPDATE would read the table, and conflict with others at SERIALIZABLE. */
    private static final String STORE = "INSERT INTO fencing_guard_operation (resource, operation, result)"
            + " SELECT $1, fencing_guard_operation_name($2), $3" + IF_OPEN
            + " ON CONFLICT (resource, operation) DO UPDATE SET result = EXCLUDED.result";

    private static final String LOOK_UP = "SELECT result FROM fencing_guard_operation"
            + " WHERE resource OPERATOR(pg_catalog.=) $1::pg_catalog.text"
            + " AND operation OPERATOR(pg_catalog.=) fencing_guard_operation_name($2::pg_catalog.text)"
            + " AND result IS NOT NULL";

    /** Deletes the oldest ids of a consumer. It skips locked rows, so that it does not wait for a concurrent call. */
    private static final String FORGET_OWN = """
            WITH deleted AS (
                DELETE FROM fencing_guard_operation WHERE ctid OPERATOR(pg_catalog.=) ANY (ARRAY(
                    SELECT ctid FROM fencing_guard_operation WHERE resource OPERATOR(pg_catalog.=) $1::pg_catalog.text
                    AND done_at OPERATOR(pg_catalog.<)
                        (pg_catalog.now() OPERATOR(pg_catalog.-) pg_catalog.make_interval(secs => $2::pg_catalog.int8))
                    ORDER BY done_at LIMIT $3::pg_catalog.int4 FOR UPDATE SKIP LOCKED))
                RETURNING 1)
            SELECT pg_catalog.count(*) FROM deleted""";

    @Override
    public Operation of(String description, String consumer, String id, Duration maxWait) {
        return new StoredOperation(dialect, description, consumer, id, (int) maxWait.toMillis());
    }

    private record StoredOperation(
            PostgresDialect dialect, String description, String consumer, String id, int maxWaitMillis)
            implements Operation {
        @Override
        public Mono<Start> begin(MonitoredSession<?> monitored) {
            return started(monitored.row(new Sql(FenceSql.ONCE, List.of(consumer, id, maxWaitMillis), false)));
        }

        /** Pipelines BEGIN and the insert of the id, which can save a round trip. {@link #IF_OPEN} makes that safe. */
        @Override
        public Mono<Start> open(GuardTransaction<?> transaction, Isolation level) {
            Sql once = new Sql(FenceSql.ONCE + IF_OPEN, List.of(consumer, id, maxWaitMillis), false);
            return started(MonitoredSession.pipeline(
                    dialect.unfenced(description(), level).open().apply(transaction),
                    transaction.monitored().row(once)));
        }

        private Mono<Start> started(Mono<Reply> call) {
            PostgresErrors errors = dialect.errors;
            return call.map(reply -> new Start(reply.isTrue(), (String) reply.value(1)))
                    .onErrorMap(e -> errors.translateGuardError(
                            description(), Stage.OPEN, errors.ofOperation(description(), e)));
        }

        @Override
        public Mono<?> store(MonitoredSession<?> monitored, String result) {
            return monitored
                    .send(new Sql(FenceSql.REMEMBER, List.of(consumer, id, result), false))
                    .onErrorMap(e -> dialect.errors.translateGuardError("result of " + description, Stage.OPEN, e));
        }

        /**
         * Sends nothing yet, but registers the result to be pipelined with the COMMIT. That is safe, because a failed
         * statement aborts the transaction.
         */
        @Override
        public Mono<?> storeLast(GuardTransaction<?> transaction, String result) {
            transaction.sendWithCommit(new PostgresScript()
                    .add(STORE, List.of(consumer, id, result))
                    .toSql(false));
            return Mono.empty();
        }

        /** Emits the stored result, or nothing if the id is unknown or has no result. */
        @Override
        public Mono<String> lookUp(MonitoredSession<?> monitored) {
            return monitored
                    .send(new Sql(LOOK_UP, List.of(consumer, id), false))
                    .filter(reply -> !reply.rows().isEmpty())
                    .map(Reply::text);
        }
    }

    /** Deletes up to {@code most} old operations, and emits their number. A null consumer means all consumers. */
    @Override
    public Mono<Long> forget(String description, @Nullable String consumer, long ageSeconds, int most) {
        Sql delete = consumer == null
                ? new Sql(FenceSql.FORGET, List.of(ageSeconds, most), false)
                : new Sql(FORGET_OWN, List.of(consumer, ageSeconds, most), false);
        return runner.execute(
                description,
                monitored -> PostgresDialect.confirmed(description, monitored.row(delete))
                        .map(Reply::number));
    }

    /**
     * Returns whether the error's direct cause is a serialization failure. Above READ COMMITTED, an attempt gets one if
     * a concurrent attempt has committed the same id after its snapshot was taken.
     */
    @Override
    public boolean isOvertaken(Throwable error) {
        return dialect.isCausedBy(error, "40001");
    }
}
