package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.GuardTransaction;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.Operations;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.PostgresFence;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The operation ids in MySQL's {@code fencing_guard_operation}. An attempt inserts its id in the transaction of its
 * work, so both commit or neither does. The key makes a second insert wait for that transaction, and a duplicate key
 * therefore proves that the work has committed.
 */
record MySqlOperations(CallRunner<?> runner, MySqlDialect dialect) implements Operations {
    @Override
    public Function<String, Operation> of(String consumer, Duration maxWait) {
        return id -> new Id(dialect, consumer, id, maxWait, MySqlOperationSql.begin(consumer, id));
    }

    private record Id(MySqlDialect dialect, String consumer, String id, Duration maxWait, FenceCall insert)
            implements Operation {
        @Override
        public String description() {
            return insert.what();
        }

        @Override
        public Mono<Start> begin(MonitoredSession<?> link) {
            return started(link, insert(link));
        }

        @Override
        public Mono<Start> open(GuardTransaction<?> transaction, Isolation level) {
            MonitoredSession<?> link = transaction.monitored();
            return started(
                    link, dialect.open(transaction, description(), level, insert.parameters(), maxWait, insert(link)));
        }

        private Mono<Boolean> insert(MonitoredSession<?> link) {
            return MySqlWaits.pipelined(link, maxWait, link.send(insert))
                    .thenReturn(true)
                    .onErrorReturn(dialect.errors()::isDuplicateKey, false);
        }

        private Mono<Start> started(MonitoredSession<?> link, Mono<Boolean> isFirst) {
            MySqlErrors errors = dialect.errors();
            return isFirst.flatMap(first -> first ? Mono.just(new Start(true, null)) : done(link))
                    .onErrorMap(e -> errors.own(description(), Stage.OPEN, errors.ofOperation(description(), e)));
        }

        /** The failed insert has locked the row, so it is there unless a trigger or another index rejected the id. */
        private Mono<Start> done(MonitoredSession<?> link) {
            return link.send(MySqlOperationSql.result(consumer, id)).map(reply -> {
                if (reply.rows().isEmpty()) {
                    throw new FencingGuardException(
                            Kind.PERMANENT,
                            description()
                                    + ": rejected as a duplicate, but the id is not stored; remove your own triggers"
                                    + " and unique indexes from fencing_guard_operation",
                            null);
                }
                return new Start(false, MySqlOperationSql.parseResult((String) reply.value(0)));
            });
        }

        /** Outside strict mode, the server cuts a long result without an error, so a query looks for that. */
        @Override
        public Mono<?> store(MonitoredSession<?> link, String result, int maxResult) {
            FenceCall call = MySqlOperationSql.remember(consumer, id, result, maxResult);
            Optional<FenceCall> truncated = MySqlOperationSql.truncated(consumer, id, result);
            return link.send(call)
                    .onErrorMap(e -> dialect.errors().ofResult(call.what(), e))
                    .then(truncated.map(link::send).orElseGet(Mono::empty))
                    .filter(found -> !found.rows().isEmpty())
                    .flatMap(isCut -> Mono.error(MySqlErrors.resultTooLong(call.what(), null)))
                    .onErrorMap(e -> dialect.translateGuardError(call.what(), Stage.OPEN, e));
        }

        /** A failed statement would not stop the commit, so the commit waits for the reply. */
        @Override
        public Mono<?> storeLast(GuardTransaction<?> transaction, String result, int maxResult) {
            return store(transaction.monitored(), result, maxResult);
        }

        @Override
        public Mono<String> lookUp(MonitoredSession<?> link) {
            return link.send(MySqlOperationSql.lookUp(consumer, id))
                    .filter(reply -> !reply.rows().isEmpty())
                    .mapNotNull(reply -> MySqlOperationSql.parseResult((String) reply.value(0)));
        }
    }

    @Override
    public int defaultMaxResult() {
        return PostgresFence.MAX_RESULT;
    }

    @Override
    public Mono<Long> forget(@Nullable String consumer, Duration age, int most) {
        FenceCall call =
                consumer == null ? MySqlOperationSql.forget(age, most) : MySqlOperationSql.forget(consumer, age, most);
        return runner.run(
                dialect.unfenced(call.what(), Isolation.READ_COMMITTED),
                transaction -> MySqlUpdates.count(transaction.monitored(), Sql.of(call))
                        .onErrorMap(e -> dialect.translateGuardError(call.what(), Stage.OPEN, e)));
    }

    /**
     * When a first attempt rolls back, each waiting insert inherits a lock on the gap. They block each other, and the
     * server ends all but one.
     */
    @Override
    public boolean isOvertaken(Throwable error) {
        return dialect.errors().isDeadlock(error);
    }
}
