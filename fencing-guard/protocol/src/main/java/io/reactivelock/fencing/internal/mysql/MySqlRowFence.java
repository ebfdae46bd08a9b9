package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static io.reactivelock.fencing.internal.mysql.MySqlArguments.holder;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.RowFence;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Builds the SQL for a {@link RowFence}, which keeps the token in the columns {@code fence} and {@code fence_holder} of
 * the user's own table. An instance covers one token and the rows of one key. {@link MySqlUpdateRunner} sends its
 * statements. Immutable.
 */
final class MySqlRowFence {
    private static final String IS_OWN = "fence = ? AND fence_holder = UNHEX(?)";

    private final MySqlTable table;
    private final String resource;
    private final FencingToken token;
    private final String description;
    private final String hasKey;
    private final List<Object> key;
    private final List<Object> own;

    /**
     * Creates the builder for one key and token.
     *
     * @param operation the start of the description for error messages, such as "update of"
     */
    MySqlRowFence(String operation, RowFence rows, String key, FencingToken token) {
        this.table = MySqlTable.parse(rows.table());
        this.resource = rows.prefix() + Objects.requireNonNull(key, "key");
        this.token = token;
        this.description = MySqlFenceSql.describe(operation, resource, token);
        String column = MySqlTable.quoted(rows.column());
        // the first comparison uses the index; the second keeps apart keys that MySQL equates, such as 7 and 07
        this.hasKey = column + " = ? AND CAST(CONVERT(" + column + " USING utf8mb4) AS BINARY) = UNHEX(?)";
        this.key = List.of(key, MySqlArguments.hex(key));
        this.own = List.of(token.value(), holder(token));
    }

    /**
     * Returns the statements that add the missing columns, given the reply of {@link MySqlTable#columns}. It throws if
     * that reply is empty, as for a table that is missing or does not use InnoDB.
     */
    static List<String> addColumns(String description, MySqlTable table, List<String> columns) {
        table.requireInnoDb(description, columns);
        return Stream.of("fence BIGINT", "fence_holder BINARY(16)")
                .filter(wanted ->
                        columns.stream().noneMatch(wanted.substring(0, wanted.indexOf(' '))::equalsIgnoreCase))
                .map(wanted -> "ALTER TABLE " + table.sql() + " ADD COLUMN " + wanted)
                .toList();
    }

    String description() {
        return description;
    }

    /**
     * Returns the call that advances those rows of the key that have a lower token or none. Send it in a transaction,
     * followed by {@link #state}.
     */
    FenceCall advance() {
        return call(
                "UPDATE " + table.sql() + " SET fence = ?, fence_holder = UNHEX(?) WHERE " + hasKey
                        + " AND (fence IS NULL OR fence < ?)",
                0,
                Stream.of(own, key, List.<Object>of(token.value())));
    }

    /**
     * Returns the user's statement for the rows that have this token and holder. Send it in auto-commit. The call's
     * parameters go between those of the user. If it writes no row, {@link #state} verifies the token.
     */
    FenceCall update(MySqlWrite write) {
        return call(write.where(hasKey + " AND " + IS_OWN), write.parametersBeforeCondition(), Stream.of(key, own));
    }

    /**
     * Returns the call that replies with four numbers for {@link #verify}: the rows of the key, those with this token
     * and holder, those with at least this token, and the highest token. One statement reads them, so that they agree.
     */
    FenceCall state() {
        return call(
                "SELECT CONCAT_WS(' ', COUNT(*), COUNT(IF(" + IS_OWN + ", 1, NULL)), COUNT(IF(fence >= ?, 1, NULL)),"
                        + " COALESCE(MAX(fence), 0)) FROM " + table.sql() + " WHERE " + hasKey,
                0,
                Stream.of(own, List.<Object>of(token.value()), key));
    }

    /**
     * Throws unless all rows of the key have this token and holder. The token is stale if a row has a higher one, or
     * the same one with another holder. The other failures are permanent guard exceptions.
     *
     * @param needsRows whether a key without rows is an error
     */
    void verify(String state, boolean needsRows) {
        long[] numbers = Stream.of(state.split(" ")).mapToLong(Long::parseLong).toArray();
        long all = numbers[0];
        long owned = numbers[1];
        if (numbers[2] > owned) {
            throw new StaleTokenException(resource, token.value(), numbers[3], null);
        }
        if (all == 0 && needsRows) {
            throw MySqlErrors.permanent(
                    description,
                    "table " + excerpt(table.sql()) + " has no row with this key; insert the row first",
                    null);
        }
        if (owned < all) {
            throw MySqlErrors.permanent(
                    description, "the token was not advanced on all rows of the key: advance first", null);
        }
    }

    private FenceCall call(String sql, int first, Stream<List<Object>> parameters) {
        return new FenceCall(
                description, sql, first, parameters.flatMap(List::stream).toList());
    }
}
