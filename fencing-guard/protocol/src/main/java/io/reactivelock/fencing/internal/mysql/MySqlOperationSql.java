package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.OperationLimits;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The calls for operation ids without a fence. Send each in a transaction of {@link MySqlTransactionSql#begin}. */
final class MySqlOperationSql {
    /** The bytes that the schema's column for results holds. */
    private static final int TEXT = 65_535;

    private static final String BEGIN = "INSERT INTO fencing_guard_operation (resource, operation, done_at)"
            + " VALUES (UNHEX(?), UNHEX(?), UTC_TIMESTAMP(6))";

    private static final String OF_ID = " WHERE resource = UNHEX(?) AND operation = UNHEX(?)";

    /** A locking read, because the snapshot of a caller's transaction can be older than the row. */
    private static final String RESULT =
            "SELECT HEX(result) FROM fencing_guard_operation" + OF_ID + " LOCK IN SHARE MODE";

    /** A locking read, because a plain one can show an uncommitted result. */
    private static final String LOOK_UP =
            "SELECT HEX(result) FROM fencing_guard_operation" + OF_ID + " FOR UPDATE SKIP LOCKED";

    private static final String REMEMBER =
            "UPDATE fencing_guard_operation SET result = CONVERT(COALESCE(UNHEX(?), X'') USING utf8mb4)" + OF_ID;

    private static final String TRUNCATED =
            "SELECT 1 FROM fencing_guard_operation" + OF_ID + " AND COALESCE(OCTET_LENGTH(result), 0) < ?";

    /** Skips locked rows, so that it waits neither for a running operation nor for a concurrent call. */
    private static final String FORGET = """
            /*M! SET STATEMENT sql_safe_updates = 0 FOR */ DELETE done FROM (
                SELECT resource, operation FROM fencing_guard_operation FORCE INDEX (fencing_guard_operation_age)
                WHERE done_at < UTC_TIMESTAMP(6) - INTERVAL %s SECOND%s
                ORDER BY done_at LIMIT %s FOR UPDATE SKIP LOCKED
            ) AS oldest STRAIGHT_JOIN fencing_guard_operation AS done FORCE INDEX (PRIMARY)
            ON done.resource = oldest.resource AND done.operation = oldest.operation""";

    private MySqlOperationSql() {}

    /**
     * Returns the call that stores an id. It waits for a running attempt, and fails with {@linkplain
     * MySqlErrors#isDuplicateKey a duplicate key} if the operation is done.
     */
    static FenceCall begin(String consumer, String id) {
        return call(BEGIN, consumer, id);
    }

    /** Returns the call that reads the result of a done operation, as one row for {@link #parseResult}. */
    static FenceCall result(String consumer, String id) {
        return call(RESULT, consumer, id);
    }

    /** Returns the call of {@link #result} for auto-commit. It has no row for a new or running operation. */
    static FenceCall lookUp(String consumer, String id) {
        return call(LOOK_UP, consumer, id);
    }

    static @Nullable String parseResult(@Nullable String reply) {
        return reply == null ? null : new String(HexFormat.of().parseHex(reply), UTF_8);
    }

    /** Returns the call that stores a result. Pass its error to {@link MySqlErrors#ofResult}. */
    static FenceCall remember(String consumer, String id, String result, int maxResult) {
        OperationLimits.requireResult(result, maxResult);
        return new FenceCall(
                "result of " + what(consumer, id),
                REMEMBER,
                0,
                List.of(MySqlArguments.hex(result), MySqlArguments.hex(consumer), MySqlArguments.hex(id)));
    }

    /**
     * Returns the call that must follow {@link #remember} if the result may not fit. Without a strict {@code sql_mode},
     * the server cuts it silently. The call then replies with a row: fail with {@link MySqlErrors#resultTooLong}.
     */
    static Optional<FenceCall> truncated(String consumer, String id, String result) {
        long bytes = result.getBytes(UTF_8).length;
        return bytes <= TEXT
                ? Optional.empty()
                : Optional.of(new FenceCall(
                        "result of " + what(consumer, id),
                        TRUNCATED,
                        0,
                        List.of(MySqlArguments.hex(consumer), MySqlArguments.hex(id), bytes)));
    }

    /** Returns the call that deletes up to {@code most} old ids of all consumers. Its update count is their number. */
    static FenceCall forget(Duration age, int most) {
        return new FenceCall(
                "deletion of operations older than " + Texts.duration(age),
                FORGET.formatted(OperationLimits.ageInSeconds(age), "", most),
                0,
                List.of());
    }

    /** Returns the call of {@link #forget(Duration, int)} for one consumer. */
    static FenceCall forget(String consumer, Duration age, int most) {
        // a literal, so that the statement needs no preparation and can be sent as plain text
        String ofConsumer = " AND resource = X'" + MySqlArguments.name("resource", consumer) + "'";
        return new FenceCall(
                "deletion of operations of '" + excerpt(consumer) + "' older than " + Texts.duration(age),
                FORGET.formatted(OperationLimits.ageInSeconds(age), ofConsumer, most),
                0,
                List.of());
    }

    private static FenceCall call(String sql, String consumer, String id) {
        List<Object> parameters =
                List.of(MySqlArguments.name("resource", consumer), MySqlArguments.name("operation", id));
        return new FenceCall(what(consumer, id), sql, 0, parameters);
    }

    private static String what(String consumer, String id) {
        return "operation '" + excerpt(id) + "' of '" + excerpt(consumer) + "'";
    }
}
