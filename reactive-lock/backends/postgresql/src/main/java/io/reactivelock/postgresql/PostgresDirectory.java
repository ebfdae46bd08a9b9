package io.reactivelock.postgresql;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.sql.internal.BackendCall;
import io.reactivelock.sql.internal.DirectoryEntry;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The directory of locks or of permits. Each call is one statement on a pooled connection. (O1, O2, O3) */
final class PostgresDirectory implements LockDirectory, LockListing {
    private static final long LONGEST_LOCK_TIMEOUT_MILLIS = 2_000;

    private final DirectorySql sql;
    private final PostgresConnections connections;

    /** In milliseconds. The server gives up before the client does, so that the outcome is known. */
    private final String lockTimeout;

    PostgresDirectory(DirectorySql sql, PostgresConnections connections) {
        this.sql = sql;
        this.connections = connections;
        Duration half = connections.replyTimeout().dividedBy(2);
        this.lockTimeout = Long.toString(Math.min(SqlValues.millis(half), LONGEST_LOCK_TIMEOUT_MILLIS));
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return connections
                .onPool(new SqlCall<>(name, sql.inspect(), List.of(name), DirectoryReply::of))
                .flatMap(rows -> DirectoryEntry.inspect(name, rows.getFirst().entries()));
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this);
    }

    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        List<Object> parameters = List.of(prefix, Objects.requireNonNullElse(cursor, ""));
        return connections
                .onPool(new SqlCall<>(BackendCall.NO_LOCK, sql.list(), parameters, DirectoryReply::of))
                .map(List::getFirst)
                .map(reply -> new ListedPage(DirectoryEntry.locks(reply.entries()), reply.next()));
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        UUID holder = LockCalls.uuid(hold.holder());
        List<Object> parameters = List.of(name, LockCalls.uuid(hold.standIn()), hold.token(), lockTimeout, holder);
        return connections
                .onPool(new SqlCall<>(name, sql.revoke(), parameters, row -> true))
                .onErrorMap(LockBackendException.class, e -> PostgresErrors.ofRevoking(name, e))
                .map(rows -> !rows.isEmpty());
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        List<Object> parameters = List.of(name, LockCalls.uuid(hold.standIn()), hold.token(), lockTimeout);
        return connections
                .onPool(new SqlCall<>(name, sql.release(), parameters, row -> true))
                .then();
    }
}
