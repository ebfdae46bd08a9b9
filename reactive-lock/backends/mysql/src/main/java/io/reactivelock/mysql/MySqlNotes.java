package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.NOW;
import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;
import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.sql.internal.SqlValues.millis;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Readable;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import reactor.core.publisher.Mono;

/** Stores notes in a separate table, so that a lock without a note has no overhead. (I1) */
final class MySqlNotes implements LockNotes {
    private static final String WRITE = "CALL reactive_lock_note_write_1(?, ?, ?, ?)";
    private static final String CLEAN = "CALL reactive_lock_note_clean_1(?, ?)";
    private static final String READ =
            "SELECT token, since, note FROM reactive_lock_note WHERE name = ? AND kept_until > " + NOW;

    private final MySqlConnections connections;

    MySqlNotes(MySqlConnections connections) {
        this.connections = connections;
    }

    static MySqlCall<Boolean> clean(Duration age, int limit) {
        return MySqlCall.rows(NO_LOCK, CLEAN, List.of(millis(age), limit), row -> true);
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        List<Object> parameters = List.of(bytes(name), token, bytes(text), millis(kept));
        return connections.onlyRow(MySqlCall.rows(name, WRITE, parameters, row -> number(row, 0) == 1));
    }

    @Override
    public Mono<LockNote> read(String name) {
        return connections
                .onPool(MySqlCall.rows(name, READ, List.of(bytes(name)), MySqlNotes::note))
                .flatMap(rows -> Mono.justOrEmpty(rows.stream().findFirst()));
    }

    private static LockNote note(Readable row) {
        return new LockNote(
                number(row, 0),
                Instant.EPOCH.plus(SqlValues.micros(number(row, 1))),
                new String(SqlValues.value(row, 2, byte[].class), UTF_8));
    }
}
