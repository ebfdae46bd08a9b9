package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.GuardTransaction;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.Update;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.shared.internal.TextCache;
import java.io.EOFException;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** The single-statement writes of the guard for MySQL, and the advance of a row fence. */
final class MySqlUpdates {
    private final CallRunner<?> runner;
    private final MySqlErrors errors;
    private final TextCache<MySqlWrite> writes = new TextCache<>(MySqlWrite::parse);
    private final MySqlSettings settings;

    MySqlUpdates(CallRunner<?> runner, MySqlErrors errors, MySqlSettings settings) {
        this.runner = runner;
        this.errors = errors;
        this.settings = settings;
    }

    /** Fails without a count, because an empty reply confirms nothing. */
    static Mono<Long> count(MonitoredSession<?> link, Sql statement) {
        return link.send(statement)
                .flatMap(reply -> reply.count() < 0
                        ? Mono.error(new EOFException("the reply has no row count"))
                        : Mono.just(reply.count()));
    }

    MySqlWrite parse(String sql) {
        return writes.of(sql);
    }

    /**
     * Tries one statement that includes the check. If that cannot be done or writes nothing, a guarded transaction
     * waits for the fence, and either rejects the token or runs the user's statement.
     */
    Update update(String resource, FencingToken token, String sql, Supplier<GuardTransaction.Plan> guarded) {
        MySqlWrite write = parse(sql);
        FenceCall call = write.isPlain() ? MySqlFenceSql.update(resource, token, write) : null;
        String what = call == null ? MySqlFenceSql.what("update of", resource, token) : call.what();
        return new Update(what, call == null ? Update.UNCOUNTED : write.parameters(), false, values -> {
            Mono<Long> inTransaction = Mono.defer(() -> runner.run(
                    guarded.get(),
                    transaction -> count(transaction.monitored(), new Sql(write.sql(), values.list(), true))
                            .onErrorMap(e -> errors.ofUser(what, Stage.OPEN, e))));
            if (call == null || !values.isRepeatable()) {
                return inTransaction;
            }
            return runner.executeUserSql(what, link -> unlessInCluster(link, what, Sql.of(call, values.list())))
                    .onErrorReturn(errors::needsTransaction, 0L)
                    .flatMap(rows -> rows > 0 ? Mono.just(rows) : inTransaction);
        });
    }

    /** A stale token and a condition without a match both write no row, so a second statement tells them apart. */
    Update update(MySqlRowFence rows, String sql) {
        MySqlWrite write = parse(sql);
        FenceCall call = rows.update(write);
        return new Update(
                call.what(),
                write.parameters(),
                false,
                values -> runner.executeUserSql(
                        call.what(),
                        link -> count(link, Sql.of(call, values.list()))
                                .flatMap(written -> written > 0
                                        ? Mono.just(written)
                                        : verify(link, rows, false).thenReturn(0L))));
    }

    Mono<Void> advance(MySqlRowFence rows) {
        return runner.run(
                runner.dialect().unfenced(rows.what(), Isolation.READ_COMMITTED),
                transaction -> transaction
                        .monitored()
                        .send(rows.advance())
                        .onErrorMap(e -> errors.own(rows.what(), Stage.OPEN, e))
                        .then(verify(transaction.monitored(), rows, true)));
    }

    private Mono<Void> verify(MonitoredSession<?> link, MySqlRowFence rows, boolean needsRows) {
        return link.row(rows.state())
                .onErrorMap(e -> errors.own(rows.what(), Stage.OPEN, e))
                .doOnNext(state -> rows.verify(state.text(), needsRows))
                .then();
    }

    /**
     * The single statement only locks the fence, which another node would not see. A cluster therefore gets the answer
     * "no row", which makes the caller use a guarded transaction. (E16)
     */
    private Mono<Long> unlessInCluster(MonitoredSession<?> link, String what, Sql statement) {
        return settings.of(link, what).flatMap(known -> known.isInCluster() ? Mono.just(0L) : count(link, statement));
    }
}
