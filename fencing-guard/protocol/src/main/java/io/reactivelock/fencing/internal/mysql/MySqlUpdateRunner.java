package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.fence.Update;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.shared.internal.TextCache;
import java.io.EOFException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/**
 * Runs the guard's {@code update}, a user's single write under a token check. {@link MySqlFences} calls it. Each
 * subscription borrows a connection, and borrows again if it falls back to a transaction. Thread-safe.
 */
final class MySqlUpdateRunner {
    private final CallRunner<?> runner;
    private final MySqlErrors errors;
    private final TextCache<MySqlWrite> writes = new TextCache<>(MySqlWrite::parse);
    private final MySqlSettingsCache settings;

    MySqlUpdateRunner(CallRunner<?> runner, MySqlErrors errors, MySqlSettingsCache settings) {
        this.runner = runner;
        this.errors = errors;
        this.settings = settings;
    }

    /** Sends a write and emits its update count. A reply without one is an error, because it confirms nothing. */
    static Mono<Long> count(MonitoredSession<?> session, Sql statement) {
        return session.send(statement)
                .flatMap(reply -> reply.count() < 0
                        ? Mono.error(new EOFException("the reply has no row count"))
                        : Mono.just(reply.count()));
    }

    MySqlWrite parse(String sql) {
        return writes.of(sql);
    }

    /**
     * Returns an update that first tries one statement with the check in its WHERE clause. If that cannot be done,
     * writes no row, or fails because of a lock or an enforced table, a guarded transaction waits for the fence, and
     * either rejects the token or runs the user's statement.
     */
    Update update(
            String description,
            String resource,
            FencingToken token,
            String sql,
            Supplier<GuardTransaction.Plan> guarded) {
        MySqlWrite write = parse(sql);
        Sql call = write.isPlain() ? MySqlFenceSql.update(resource, token, write) : null;
        BiFunction<MonitoredSession<?>, Update.Values, Mono<Long>> unchanged =
                (session, values) -> count(session, new Sql(write.sql(), values.list(), true))
                        .onErrorMap(e -> errors.translateUserError(description, Stage.OPEN, e));
        return new Update(
                call == null ? Update.UNCOUNTED : write.parameters(),
                false,
                values -> {
                    Mono<Long> inTransaction = Mono.defer(() ->
                            runner.run(guarded.get(), transaction -> unchanged.apply(transaction.monitored(), values)));
                    if (call == null || !values.isRepeatable()) {
                        return inTransaction;
                    }
                    Sql fenced = call.withUserValues(values.list(), write.parametersBeforeCondition());
                    return runner.executeUserSql(description, session -> unlessInCluster(session, description, fenced))
                            .onErrorReturn(errors::needsTransaction, 0L)
                            .flatMap(rows -> rows > 0 ? Mono.just(rows) : inTransaction);
                },
                unchanged);
    }

    /**
     * Sends the rewritten statement, except in a cluster, whose other nodes would not see its lock on the fence. There
     * it emits 0, which makes the caller use a guarded transaction. (E16)
     */
    private Mono<Long> unlessInCluster(MonitoredSession<?> session, String description, Sql statement) {
        return settings.of(session, description)
                .flatMap(known -> known.isInCluster() ? Mono.just(0L) : count(session, statement));
    }
}
