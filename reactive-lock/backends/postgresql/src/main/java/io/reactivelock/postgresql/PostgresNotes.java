package io.reactivelock.postgresql;

import io.r2dbc.spi.Readable;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import reactor.core.publisher.Mono;

/** Stores notes in a separate table, so that a lock without a note has no overhead. */
final class PostgresNotes implements LockNotes {
    /**
     * Also deletes the expired notes among the next four names. Each start of a client adds a note with a random name,
     * so the table stays small without {@code clean}. The deletion runs last and skips locked rows, and so cannot
     * deadlock.
     */
    private static final String WRITE = """
            WITH swept AS (DELETE FROM reactive_lock_note WHERE name OPERATOR(pg_catalog.=) ANY (ARRAY(
                SELECT name FROM reactive_lock_note WHERE name OPERATOR(pg_catalog.=) ANY (ARRAY(
                    SELECT name FROM reactive_lock_note WHERE name OPERATOR(pg_catalog.>) (SELECT $1::pg_catalog.text)
                    ORDER BY name LIMIT 4))
                AND kept_until OPERATOR(pg_catalog.<) pg_catalog.clock_timestamp() FOR UPDATE SKIP LOCKED)))
            SELECT reactive_lock_write_note($1::pg_catalog.text, $2, $3::pg_catalog.text, $4)
            """;

    private static final String READ = "SELECT * FROM reactive_lock_read_note($1::pg_catalog.text)";

    private final PostgresConnections connections;

    PostgresNotes(PostgresConnections connections) {
        this.connections = connections;
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        List<Object> parameters = List.of(name, token, text, SqlValues.millis(kept));
        return call(new SqlCall<>(name, WRITE, parameters, row -> SqlValues.value(row, 0, Boolean.class)));
    }

    @Override
    public Mono<LockNote> read(String name) {
        return call(new SqlCall<>(name, READ, List.of(name), PostgresNotes::note));
    }

    private <T> Mono<T> call(SqlCall<T> call) {
        return connections
                .onPool(call)
                .flatMap(rows -> Mono.justOrEmpty(rows.stream().findFirst()));
    }

    private static LockNote note(Readable row) {
        return new LockNote(
                SqlValues.value(row, 0, Long.class),
                SqlValues.value(row, 1, OffsetDateTime.class).toInstant(),
                SqlValues.value(row, 2, String.class));
    }
}
