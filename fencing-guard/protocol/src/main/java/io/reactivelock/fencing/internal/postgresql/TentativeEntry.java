package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.FenceCall;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Runs the entry check for the enclosing leases of a write, without risking that write's transaction. It takes the
 * shared advisory locks first, so that they outlast a rollback to the savepoint around the check. Immutable. (E23)
 *
 * @param confirms the call of {@code PostgresFence.confirm} for each lease
 */
record TentativeEntry(
        CallRunner<?> runner, PostgresDialect dialect, MonitoredSession<?> monitored, List<FenceCall> confirms) {
    private static final String TRY_LOCK =
            "pg_catalog.pg_try_advisory_xact_lock_shared(fencing_guard_key($1::pg_catalog.text))";
    private static final String SAVEPOINT = "SAVEPOINT reactive_lock_entry";
    private static final String STALE = "FG001";
    private static final String SERIALIZATION_FAILURE = "40001";
    private static final String READ_ONLY = "25006";

    /** Emits whether all fences have their tokens, and keep them until the transaction ends. */
    Mono<Boolean> tryEnter() {
        FenceCall lock = OrderedCalls.whileTrue("", TRY_LOCK, confirms);
        return dialect.learnVersion(monitored)
                .then(monitored.row(new Sql(lock.sql(), lock.parameters(), false, true)))
                .filter(Reply::isTrue)
                .flatMap(locked -> enter())
                .defaultIfEmpty(false);
    }

    private Mono<Boolean> enter() {
        PostgresScript script = new PostgresScript().add(SAVEPOINT);
        confirms.forEach(call -> script.add(dialect.schema.entry(false), call.parameters()));
        Mono<Reply> undo = monitored.send("ROLLBACK TO " + SAVEPOINT);
        return monitored
                .send(script.add("RELEASE " + SAVEPOINT).toSql(false))
                .thenReturn(true)
                .onErrorResume(error -> switch (String.valueOf(dialect.state(error))) {
                    case STALE -> undo.thenReturn(false);
                    case SERIALIZATION_FAILURE, READ_ONLY -> undo.then(confirmOutsideSnapshot());
                    default -> Mono.error(error);
                });
    }

    /**
     * Above READ COMMITTED, the check fails if the holder has repeated its advance since the snapshot, or if the work
     * has made its transaction read-only. A second connection can check, and the advisory locks keep its answer true.
     */
    private Mono<Boolean> confirmOutsideSnapshot() {
        FenceCall confirm = OrderedCalls.ofChecks(confirms);
        return dialect.locate(monitored)
                .map(schema -> ParameterRewriter.inline(dialect.qualified(confirm.sql(), schema), confirm.parameters()))
                .flatMap(runner::queryOutsidePool)
                .hasElement()
                .onErrorReturn(error -> STALE.equals(dialect.state(error)), false);
    }
}
