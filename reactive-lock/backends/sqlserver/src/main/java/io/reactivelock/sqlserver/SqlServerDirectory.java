package io.reactivelock.sqlserver;

import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.sql.internal.SqlValues.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Row;
import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.sql.internal.DirectoryEntry;
import io.reactivelock.sql.internal.SqlValues;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The directory of the locks. Each call is one request. Waiters poll, so the table knows none. (O1, O2, O3) */
final class SqlServerDirectory implements LockDirectory, LockListing {
    private final SqlServerLockBackend backend;

    SqlServerDirectory(SqlServerLockBackend backend) {
        this.backend = backend;
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return read(name, LockSql.INSPECT, Map.of("name", bytes(name)))
                .flatMap(rows -> Mono.justOrEmpty(held(rows).stream().findFirst()));
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this);
    }

    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        String first = cursor != null && cursor.startsWith(prefix) ? cursor : prefix;
        byte[] from = LockSql.lowestFrom(first);
        byte[] below = SqlValues.prefixUpperBound(prefix);
        return read("", LockSql.LIST, Map.of("first", from, "below", below)).map(SqlServerDirectory::page);
    }

    /** Makes a step of the held rows. A row beyond a full step starts the next one. */
    static ListedPage page(List<ListedLock> rows) {
        int step = LockSql.ROWS_PER_STEP;
        return rows.size() > step
                ? new ListedPage(held(rows.subList(0, step)), rows.get(step).name())
                : new ListedPage(held(rows), null);
    }

    private static List<ListedLock> held(List<ListedLock> rows) {
        return rows.stream().filter(lock -> !lock.holds().isEmpty()).toList();
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        Map<String, Object> values = Map.of(
                "name", bytes(name),
                "standIn", bytes(hold.standIn()),
                "token", hold.token(),
                "holder", bytes(hold.holder()));
        return send(name, LockSql.REVOKE, values, row -> true).map(rows -> !rows.isEmpty());
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        Map<String, Object> grant =
                Map.of("name", bytes(name), "standIn", bytes(hold.standIn()), "token", hold.token());
        return send(name, LockSql.RELEASE_REVOKED, grant, row -> true).then();
    }

    private Mono<List<ListedLock>> read(String name, String sql, Map<String, Object> values) {
        return send(name, LockSql.IF_READ_ONLY + sql, values, SqlServerDirectory::lock);
    }

    /** Reads a row as a lock, which has no hold if it is free. */
    private static ListedLock lock(Row row) {
        if (row.getMetadata().getColumnMetadatas().size() == 1) {
            throw SqlServerErrors.readOnly(value(row, 0, String.class));
        }
        String name = UTF_8.decode(value(row, 0, ByteBuffer.class)).toString();
        Holder holder = SqlValues.holder(value(row, 1, ByteBuffer.class));
        long token = value(row, 2, Long.class);
        long remaining = value(row, 3, Long.class);
        long now = value(row, 4, Long.class);
        ListedHold hold = DirectoryEntry.grant(holder, 1, token, 1, now + remaining, now);
        return new ListedLock(name, 1, remaining > 0 ? List.of(hold) : List.of(), 0, List.of());
    }

    private <T> Mono<List<T>> send(String name, String sql, Map<String, Object> values, Function<Row, T> read) {
        return backend.send(name, sql, values, read).collectList().onErrorStop(); // G11
    }
}
