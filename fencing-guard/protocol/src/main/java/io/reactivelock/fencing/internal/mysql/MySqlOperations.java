package io.reactivelock.fencing.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.fence.Operations;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Stores operation IDs and results in {@code fencing_guard_operation}, so that the work of {@code Once} and of
 * idempotent requests commits at most once while its ID is stored. Stateless.
 *
 * <p>An attempt inserts its ID in the transaction of its work, so both commit or neither does. The primary key makes a
 * second insert wait for that transaction, and a duplicate key therefore proves that the work has committed.
 */
record MySqlOperations(CallRunner<?> runner, MySqlDialect dialect) implements Operations {
    /** The capacity in bytes of the result column, unless an administrator has enlarged it. */
    private static final int TEXT_BYTES = 65_535;

    private static final String INSERT = "INSERT INTO fencing_guard_operation (resource, operation, done_at)"
            + " VALUES (UNHEX(?), UNHEX(?), UTC_TIMESTAMP(6))";

    private static final String OF_ID = " WHERE resource = UNHEX(?) AND operation = UNHEX(?)";

    /** Reads a result with a lock, because the snapshot of the caller's transaction can be older than the row. */
    private static final String RESULT =
            "SELECT HEX(result) FROM fencing_guard_operation" + OF_ID + " LOCK IN SHARE MODE";

    /**
     * Reads a result unless its row is locked, as by a running attempt or another lookup. Without the lock, READ
     * UNCOMMITTED could show it too early.
     */
    private static final String LOOK_UP =
            "SELECT HEX(result) FROM fencing_guard_operation" + OF_ID + " FOR UPDATE SKIP LOCKED";

    private static final String REMEMBER =
            "UPDATE fencing_guard_operation SET result = CONVERT(COALESCE(UNHEX(?), X'') USING utf8mb4)" + OF_ID;

    private static final String TRUNCATED =
            "SELECT 1 FROM fencing_guard_operation" + OF_ID + " AND COALESCE(OCTET_LENGTH(result), 0) < ?";

    /** Deletes old IDs. It skips locked rows, so it waits neither for a running operation nor for another cleanup. */
    private static final String FORGET = """
            /*M! SET STATEMENT sql_safe_updates = 0 FOR */ DELETE done FROM (
                SELECT resource, operation FROM fencing_guard_operation FORCE INDEX (fencing_guard_operation_age)
                WHERE done_at < UTC_TIMESTAMP(6) - INTERVAL %s SECOND%s
                ORDER BY done_at LIMIT %s FOR UPDATE SKIP LOCKED
            ) AS oldest STRAIGHT_JOIN fencing_guard_operation AS done FORCE INDEX (PRIMARY)
            ON done.resource = oldest.resource AND done.operation = oldest.operation""";

    @Override
    public Operation of(String description, String consumer, String id, Duration maxWait) {
        return new Id(dialect, description, List.of(MySqlArguments.hex(consumer), MySqlArguments.hex(id)), maxWait);
    }

    /** One operation. Its key is the consumer and the ID, both in hexadecimal. */
    private record Id(MySqlDialect dialect, String description, List<Object> key, Duration maxWait)
            implements Operation {

        @Override
        public Mono<Start> begin(MonitoredSession<?> session) {
            return started(session, insert(session));
        }

        @Override
        public Mono<Start> open(GuardTransaction<?> transaction, Isolation level) {
            MonitoredSession<?> session = transaction.monitored();
            return started(session, dialect.open(transaction, description, level, key, maxWait, insert(session)));
        }

        /** Inserts the ID, or emits false if it is stored. It waits up to {@code maxWait} for a running attempt. */
        private Mono<Boolean> insert(MonitoredSession<?> session) {
            return MySqlWaits.pipelined(session, maxWait, session.send(new Sql(INSERT, key, false)))
                    .thenReturn(true)
                    .onErrorReturn(dialect.errors()::isDuplicateKey, false);
        }

        private Mono<Start> started(MonitoredSession<?> session, Mono<Boolean> isFirst) {
            MySqlErrors errors = dialect.errors();
            return isFirst.flatMap(first -> first ? Mono.just(new Start(true, null)) : done(session))
                    .onErrorMap(e ->
                            errors.translateGuardError(description, Stage.OPEN, errors.ofOperation(description, e)));
        }

        /**
         * Reads the result of a completed operation. The failed insert has locked the row, so it exists unless a
         * trigger or another index rejected the id.
         */
        private Mono<Start> done(MonitoredSession<?> session) {
            return session.send(new Sql(RESULT, key, false)).map(reply -> {
                if (reply.rows().isEmpty()) {
                    String message = "rejected as a duplicate, but the id is not stored; remove your own triggers"
                            + " and unique indexes from fencing_guard_operation";
                    throw MySqlErrors.permanent(description, message, null);
                }
                return new Start(false, parseResult(reply));
            });
        }

        /**
         * Stores the result. Outside strict mode the server silently truncates a long one, so a query checks its
         * length. It cannot travel with the commit, which a failed statement would not stop.
         */
        @Override
        public Mono<?> store(MonitoredSession<?> session, String result) {
            String hex = MySqlArguments.hex(result);
            long bytes = hex.length() / 2;
            String context = "result of " + description;
            Mono<Reply> truncated = bytes <= TEXT_BYTES
                    ? Mono.empty()
                    : session.send(new Sql(TRUNCATED, List.of(key.get(0), key.get(1), bytes), false));
            return session.send(new Sql(REMEMBER, List.of(hex, key.get(0), key.get(1)), false))
                    .onErrorMap(e -> dialect.errors().ofResult(context, e))
                    .then(truncated)
                    .filter(found -> !found.rows().isEmpty())
                    .flatMap(isCut -> Mono.error(MySqlErrors.resultTooLong(context, null)))
                    .onErrorMap(e -> dialect.errors().translateGuardError(context, Stage.OPEN, e));
        }

        /** Emits the stored result, or nothing if the ID is unknown, has no result, or its row is locked. */
        @Override
        public Mono<String> lookUp(MonitoredSession<?> session) {
            return session.send(new Sql(LOOK_UP, key, false))
                    .filter(reply -> !reply.rows().isEmpty())
                    .mapNotNull(Id::parseResult);
        }

        private static @Nullable String parseResult(Reply reply) {
            String hex = (String) reply.value(0);
            return hex == null ? null : new String(HexFormat.of().parseHex(hex), UTF_8);
        }
    }

    /** Deletes up to {@code most} old IDs of a consumer, or of all consumers for null, and emits their number. */
    @Override
    public Mono<Long> forget(String description, @Nullable String consumer, long ageSeconds, int most) {
        // The consumer is a literal, so that the driver does not need to prepare the statement.
        String filter = consumer == null ? "" : " AND resource = X'" + MySqlArguments.hex(consumer) + "'";
        Sql delete = Sql.of(FORGET.formatted(ageSeconds, filter, most));
        return runner.run(
                dialect.unfenced(description, Isolation.READ_COMMITTED),
                transaction -> MySqlUpdateRunner.count(transaction.monitored(), delete)
                        .onErrorMap(e -> dialect.errors().translateGuardError(description, Stage.OPEN, e)));
    }

    /**
     * Tells whether the error is a deadlock, which suggests a lost race with another attempt. When a first attempt
     * rolls back, each waiting insert inherits a gap lock. They block each other, and the server rolls back all but
     * one.
     */
    @Override
    public boolean isOvertaken(Throwable error) {
        return dialect.errors().isDeadlock(error);
    }
}
