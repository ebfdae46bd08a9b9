package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.mysql.internal.MySqlArguments;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.sql.internal.MySqlFailure;
import java.time.Duration;
import java.util.HexFormat;
import reactor.core.publisher.Mono;

/** One operation id in MySQL's {@code fencing_guard_operation}. Texts travel as hexadecimal UTF-8, as in the guard. */
final class MySqlOperation implements Dialect.Operation {
    private static final int DEADLOCK = 1213;

    /** Older than any row. A much longer interval leaves the range of DATETIME, which is an error. */
    private static final Duration OLDEST = Duration.ofDays(365_000);

    private static final String BEGIN = "INSERT INTO fencing_guard_operation (resource, operation, done_at)"
            + " VALUES (UNHEX(?), UNHEX(?), UTC_TIMESTAMP(6))";

    private static final String OF_ID = " WHERE resource = UNHEX(?) AND operation = UNHEX(?)";

    /** A locking read, because the snapshot of a caller's transaction can be older than the row. */
    private static final String RESULT =
            "SELECT HEX(result) FROM fencing_guard_operation" + OF_ID + " LOCK IN SHARE MODE";

    private static final String REMEMBER =
            "UPDATE fencing_guard_operation SET result = CONVERT(UNHEX(?) USING utf8mb4)" + OF_ID;

    private final MySqlTransactions transactions;
    private final String consumer;
    private final String id;
    private final String what;

    MySqlOperation(MySqlTransactions transactions, String consumer, String id) {
        this.transactions = transactions;
        this.consumer = MySqlArguments.name("resource", consumer);
        this.id = MySqlArguments.name("operation", id);
        this.what = "operation '" + excerpt(id) + "' of '" + excerpt(consumer) + "'";
    }

    static Mono<Long> forget(MySqlTransactions transactions, Duration age, int most) {
        if (age.toSeconds() < 1) {
            throw new IllegalArgumentException("age must be at least 1 second, but was " + age);
        }
        String what = "deletion of operations older than " + age;
        // skips locked rows, so that it waits neither for a running operation nor for a concurrent call
        String sql = """
                /*M! SET STATEMENT sql_safe_updates = 0 FOR */ DELETE done FROM (
                    SELECT resource, operation FROM fencing_guard_operation FORCE INDEX (fencing_guard_operation_age)
                    WHERE done_at < UTC_TIMESTAMP(6) - INTERVAL %s SECOND
                    ORDER BY done_at LIMIT %s FOR UPDATE SKIP LOCKED
                ) AS oldest STRAIGHT_JOIN fencing_guard_operation AS done FORCE INDEX (PRIMARY)
                ON done.resource = oldest.resource AND done.operation = oldest.operation""".formatted(Math.min(age.toSeconds(), OLDEST.toSeconds()), most);
        return transactions.run(
                what, connection -> transactions.own(connection, what, MySqlResults.count(connection, sql)));
    }

    @Override
    public String what() {
        return what;
    }

    @Override
    public Mono<OperationStart> begin(Connection connection) {
        return transactions.own(
                connection,
                what,
                transactions
                        .waiting(connection, MySqlResults.count(connection, BEGIN, consumer, id))
                        .thenReturn(new OperationStart(true, null))
                        .onErrorResume(MySqlFailure::isDuplicateKey, e -> done(connection)));
    }

    /** The failed insert has locked the row, so it is still there unless a trigger or another index rejected the id. */
    private Mono<OperationStart> done(Connection connection) {
        return MySqlResults.rows(connection, MySqlOperation::stored, RESULT, consumer, id)
                .flatMap(rows -> rows.isEmpty()
                        ? Mono.error(new FencingGuardException(
                                Kind.PERMANENT, what + ": rejected as a duplicate, but the id is not stored", null))
                        : Mono.just(rows.get(0)));
    }

    private static OperationStart stored(Readable row) {
        String result = row.get(0, String.class);
        return new OperationStart(
                false, result == null ? null : new String(HexFormat.of().parseHex(result), UTF_8));
    }

    /**
     * When a first attempt rolls back, each waiting insert inherits a lock on the gap. They block each other, and the
     * server ends all but one.
     */
    @Override
    public boolean isOvertaken(Throwable error) {
        return MySqlTransactions.hasNumber(error, DEADLOCK);
    }

    @Override
    public Mono<Void> remember(Connection connection, String result) {
        if (result.length() > PostgresFence.MAX_RESULT) {
            throw new IllegalArgumentException("result must have at most " + PostgresFence.MAX_RESULT
                    + " characters, but had " + result.length() + "; store it in your own table");
        }
        return transactions
                .own(
                        connection,
                        "result of " + what,
                        MySqlResults.count(connection, REMEMBER, MySqlArguments.hex(result), consumer, id))
                .then();
    }
}
