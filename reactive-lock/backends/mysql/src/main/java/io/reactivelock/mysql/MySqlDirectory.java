package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;
import static io.reactivelock.sql.internal.SqlValues.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.sql.internal.DirectoryEntry;
import io.reactivelock.sql.internal.SqlLockErrors;
import io.reactivelock.sql.internal.SqlValues;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The directory of locks or of permits, on pooled connections. (O1, O2, O3) */
final class MySqlDirectory implements LockDirectory, LockListing {
    private final DirectorySql sql;
    private final MySqlConnections connections;

    MySqlDirectory(DirectorySql sql, MySqlConnections connections) {
        this.sql = sql;
        this.connections = connections;
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return entries(name, bytes(""), bytes(name), bytes(name))
                .flatMap(entries -> DirectoryEntry.inspect(name, entries));
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this);
    }

    /** Finds the end of the step first. A limit on the entries would not bound the scan over free locks. */
    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        byte[] after = bytes(Objects.requireNonNullElse(cursor, ""));
        byte[] lowest = bytes(prefix);
        byte[] highest = SqlValues.prefixUpperBound(prefix);
        MySqlCall<byte[]> stepEnd = MySqlCall.rows(
                NO_LOCK, sql.stepEnd(), List.of(after, lowest, highest), row -> SqlValues.value(row, 0, byte[].class));
        return connections.onPool(stepEnd).flatMap(end -> {
            String next = end.isEmpty() ? null : new String(end.get(0), UTF_8);
            return entries(NO_LOCK, after, lowest, end.isEmpty() ? highest : end.get(0))
                    .map(entries -> new ListedPage(DirectoryEntry.locks(entries), next));
        });
    }

    private Mono<List<DirectoryEntry>> entries(String what, byte[] after, byte[] lowest, byte[] highest) {
        List<byte[]> parameters = List.of(after, lowest, highest, after, lowest, highest);
        return connections
                .onPool(MySqlCall.rows(what, sql.entries(), parameters, DirectoryRows::of))
                .flatMap(rows -> rows.isEmpty()
                        ? Mono.error(MySqlErrors.noRow(what))
                        : Mono.just(rows.stream().flatMap(Optional::stream).toList()));
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        List<Object> parameters = List.of(bytes(name), bytes(hold.standIn()), hold.token(), bytes(hold.holder()));
        return connections
                .onlyRow(MySqlCall.rows(name, sql.revoke(), parameters, row -> number(row, 0)))
                .flatMap(result -> result < 0 ? Mono.error(standInBusy(name)) : Mono.just(result == 1));
    }

    private static LockBackendException standInBusy(String name) {
        return new LockBackendException(name, LockBackendException.Kind.TRANSIENT, SqlLockErrors.STAND_IN_BUSY, null);
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        List<Object> parameters = List.of(bytes(name), bytes(hold.standIn()), hold.token());
        return connections
                .onlyRow(MySqlCall.rows(name, sql.release(), parameters, row -> true))
                .then();
    }
}
