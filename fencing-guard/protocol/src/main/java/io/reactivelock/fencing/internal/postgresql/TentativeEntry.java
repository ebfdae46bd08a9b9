package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.internal.FenceCall;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * Runs the entry check for the enclosing leases of a write in one request. A savepoint keeps a rejection from aborting
 * that write's transaction. Immutable. (E23)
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
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** Emits whether all fences have their tokens, and keep them until the transaction ends. */
    Mono<Boolean> tryEnter() {
        Mono<Reply> undo = monitored.send("ROLLBACK TO " + SAVEPOINT);
        return dialect.learnVersion(monitored)
                .then(Mono.defer(this::enter).onErrorResume(error -> switch (String.valueOf(dialect.state(error))) {
                    case STALE -> undo.thenReturn(false);
                    case SERIALIZATION_FAILURE, READ_ONLY, INSUFFICIENT_PRIVILEGE ->
                        undo.then(confirmOnSecondConnection());
                    default -> Mono.error(error);
                }));
    }

    /** The entry check would wait for a fence that is being changed, so it only runs if the advisory lock is free. */
    private Mono<Boolean> enter() {
        String entered = "CASE WHEN " + TRY_LOCK + " THEN NOT EXISTS (" + dialect.schema.entry(true) + ") END";
        FenceCall enter = OrderedCalls.whileTrue(SAVEPOINT + "; ", entered, confirms);
        return test(withLiterals(enter).followedBy("RELEASE " + SAVEPOINT));
    }

    /**
     * The check fails in this transaction if the holder has repeated its advance since the snapshot, or if the work has
     * turned read-only or changed its user. A second connection can check, and the advisory locks keep its answer true.
     */
    private Mono<Boolean> confirmOnSecondConnection() {
        return test(withLiterals(OrderedCalls.whileTrue("", TRY_LOCK, confirms)))
                .filter(isLocked -> isLocked)
                .flatMap(locked -> dialect.locate(monitored))
                .flatMap(schema -> OrderedCalls.check(
                        confirms,
                        confirm -> runner.queryOutsidePool(ParameterRewriter.inline(
                                dialect.qualified(confirm.sql(), schema), confirm.parameters()))))
                .hasElement()
                .onErrorReturn(error -> STALE.equals(dialect.state(error)), false);
    }

    private Mono<Boolean> test(Sql query) {
        return monitored.row(query).map(Reply::isTrue);
    }

    private static Sql withLiterals(FenceCall call) {
        return new Sql(call.sql(), call.parameters(), false, true);
    }
}
