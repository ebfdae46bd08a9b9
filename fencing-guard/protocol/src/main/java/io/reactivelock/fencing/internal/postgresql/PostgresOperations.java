package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.GuardTransaction;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.Operations;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperationCalls;
import io.reactivelock.fencing.postgresql.OperationLimits;
import io.reactivelock.fencing.postgresql.PostgresFence;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The operation ids in PostgreSQL's {@code fencing_guard_operation}. An attempt stores its id in the transaction of its
 * work, so both commit or neither does. A second attempt waits for that transaction, because only its end shows whether
 * the work is done.
 */
record PostgresOperations(CallRunner<?> runner, PostgresDialect dialect) implements Operations {
    /** Keeps a pipelined statement from committing by itself, if the transaction has not begun or has ended. */
    private static final String IF_OPEN =
            " WHERE pg_catalog.current_setting('fencing_guard.own', true) OPERATOR(pg_catalog.=) 'open'";

    /** An UPDATE would read the table, so that unrelated operations would conflict at SERIALIZABLE. */
    private static final String STORE = "INSERT INTO fencing_guard_operation (resource, operation, result)"
            + " SELECT $1, fencing_guard_operation_name($2), $3" + IF_OPEN
            + " ON CONFLICT (resource, operation) DO UPDATE SET result = EXCLUDED.result";

    private static final String LOOK_UP = "SELECT result FROM fencing_guard_operation"
            + " WHERE resource OPERATOR(pg_catalog.=) $1::pg_catalog.text"
            + " AND operation OPERATOR(pg_catalog.=) fencing_guard_operation_name($2::pg_catalog.text)"
            + " AND result IS NOT NULL";

    /** The first call of a JVM blocks while it reads the guard's SQL from the class path. */
    @Override
    public Function<String, Operation> of(String consumer, Duration maxWait) {
        PostgresFence fence = PostgresFence.create(runner.options().lockTimeout(maxWait));
        return id -> new Id(dialect, consumer, id, fence.once(consumer, id));
    }

    private record Id(PostgresDialect dialect, String consumer, String id, FenceCall once) implements Operation {
        @Override
        public String description() {
            return once.what();
        }

        @Override
        public Mono<Start> begin(MonitoredSession<?> link) {
            return started(link.row(once));
        }

        /** Sends the id behind BEGIN without a wait, which saves a round trip. {@link #IF_OPEN} makes that safe. */
        @Override
        public Mono<Start> open(GuardTransaction<?> transaction, Isolation level) {
            return started(MonitoredSession.pipeline(
                    dialect.unfenced(description(), level).open().apply(transaction),
                    transaction.monitored().row(new Sql(once.sql() + IF_OPEN, once.parameters(), false))));
        }

        private Mono<Start> started(Mono<Reply> call) {
            FenceErrors errors = dialect.errors();
            return call.map(reply -> new Start(reply.isTrue(), (String) reply.value(1)))
                    .onErrorMap(e -> errors.own(description(), Stage.OPEN, errors.ofOperation(description(), e)));
        }

        @Override
        public Mono<?> store(MonitoredSession<?> link, String result, int maxResult) {
            FenceCall call = OperationCalls.remember(consumer, id, result, maxResult);
            return link.send(call).onErrorMap(e -> dialect.translateGuardError(call.what(), Stage.OPEN, e));
        }

        /** The result can travel with the commit, because PostgreSQL commits nothing after a failed statement. */
        @Override
        public Mono<?> storeLast(GuardTransaction<?> transaction, String result, int maxResult) {
            OperationLimits.requireResult(result, maxResult);
            transaction.sendWithCommit(new PostgresScript()
                    .add(STORE, List.of(consumer, id, result))
                    .toSql(false));
            return Mono.empty();
        }

        @Override
        public Mono<String> lookUp(MonitoredSession<?> link) {
            return link.send(new Sql(LOOK_UP, List.of(consumer, id), false))
                    .filter(reply -> !reply.rows().isEmpty())
                    .map(Reply::text);
        }
    }

    @Override
    public int defaultMaxResult() {
        return PostgresFence.MAX_RESULT;
    }

    @Override
    public Mono<Long> forget(@Nullable String consumer, Duration age, int most) {
        FenceCall call =
                consumer == null ? PostgresFence.forget(age, most) : OperationCalls.forget(consumer, age, most);
        return runner.execute(
                call.what(),
                link -> PostgresDialect.confirmed(call.what(), link.row(call)).map(Reply::number));
    }

    /** Above READ COMMITTED, the snapshot of a waiting attempt lacks the id that it has waited for. */
    @Override
    public boolean isOvertaken(Throwable error) {
        Throwable cause = error.getCause();
        return cause != null && "40001".equals(dialect.state(cause));
    }
}
