package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.NOW;
import static io.reactivelock.mysql.MySqlValues.WRITABLE;
import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;

import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import reactor.core.publisher.Mono;

/** Deletes the unused locks of a prefix. It reads their names first, because a delete would lock its whole range. */
final class UnusedRows {
    private static final int PER_STEP = 500;

    /** A row stays if its token is ahead of the clock, because the next token must exceed it. */
    private static final String UNUSED =
            "queued = served AND held_until < " + NOW + " - ? AND token <= " + NOW + " - ? - tokens";

    private static final String FIND =
            "SELECT name FROM reactive_lock WHERE " + UNUSED + " AND name BETWEEN ? AND ? LIMIT " + PER_STEP;

    private UnusedRows() {}

    /** Emits whether more rows may remain. */
    static Mono<Boolean> delete(MySqlConnections connections, String prefix, Duration unused) {
        long age = 1_000 * SqlValues.millis(unused);
        List<Object> range = List.of(age, age, SqlValues.bytes(prefix), SqlValues.prefixUpperBound(prefix));
        return connections
                .onPool(MySqlCall.rows(NO_LOCK, FIND, range, row -> SqlValues.value(row, 0, byte[].class)))
                .flatMap(names -> names.isEmpty()
                        ? Mono.just(false)
                        : connections.onlyRow(delete(names, age)).map(rows -> rows > 0 && names.size() == PER_STEP));
    }

    private static MySqlCall<Long> delete(List<byte[]> names, long age) {
        List<Object> parameters = new ArrayList<>(List.of(age, age));
        parameters.addAll(names);
        String sql = "DELETE FROM reactive_lock WHERE " + UNUSED + " AND " + WRITABLE + " AND name IN ("
                + String.join(", ", Collections.nCopies(names.size(), "?")) + ") LIMIT " + PER_STEP;
        return MySqlCall.count(NO_LOCK, sql, parameters);
    }
}
