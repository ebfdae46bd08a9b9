package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.mysql.MySqlWaits;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.sql.internal.MySqlFailure;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Implements one call of {@link TransactionLock} on MySQL and MariaDB. It hashes each name to a slot, which is a row of
 * the prefilled table {@code fencing_guard_slot}, and locks these rows. Names that share a slot block each other.
 * Immutable.
 *
 * <p>{@code GET_LOCK} belongs to the session, so it would outlive a caller's transaction. A row for each name would
 * need inserts, whose gap locks block other names and deadlock the waiters. Existing rows have neither problem.
 *
 * <p>Each holder increments the counter {@code turns} in its rows, so an older counter reveals a snapshot that lacks a
 * holder's commit (T1). The write also makes a replica reject the lock, and lets a cluster with several primaries
 * commit only one of two holders.
 */
record SlotTableLock(String description, List<Long> keys) implements NameLock {
    /** The number of slots, and the slot of an extra row that proves that the table is filled. No name locks it. */
    private static final int SLOTS = 65_536;

    /** The maximum number of slots in one statement. With many more, the server may scan and lock the whole table. */
    private static final int CHUNK_SIZE = 200;

    private static final int NO_SUCH_TABLE = 1146;

    private static final String CREATE = """
            CREATE TABLE IF NOT EXISTS fencing_guard_slot (
                slot  INT NOT NULL PRIMARY KEY,
                turns BIGINT NOT NULL DEFAULT 0
            ) ENGINE = InnoDB""";

    private static final String FILL = """
            INSERT IGNORE INTO fencing_guard_slot (slot)
            WITH RECURSIVE byte (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM byte WHERE n < 256)
            SELECT high.n * 256 + low.n FROM byte AS high, byte AS low
            WHERE low.n < 256 AND high.n * 256 + low.n <= 65536 ORDER BY 1""";

    private static final String READ =
            "SELECT turns FROM fencing_guard_slot FORCE INDEX (PRIMARY) WHERE slot IN (%s) ORDER BY slot";
    private static final String INCREMENT =
            "UPDATE fencing_guard_slot FORCE INDEX (PRIMARY) SET turns = turns + 1 WHERE slot IN (%s) ORDER BY slot";

    /**
     * Reads the extra row. It is a locking read, because a plain one would start the snapshot of a caller that retries.
     */
    private static final String FILLED = READ.formatted(SLOTS) + " LOCK IN SHARE MODE";

    static SlotTableLock of(Collection<String> names) {
        return new SlotTableLock(
                AdvisoryLockSql.of(names).description(),
                names.stream().map(SlotTableLock::slot).distinct().sorted().toList());
    }

    static long slot(String name) {
        return AdvisoryLockSql.key(name) >>> 48;
    }

    /** Creates the table, and fills it only if rows are missing, because the insert would wait for every holder. */
    static Mono<Void> createSchema(CallRunner<Connection> runner) {
        return runner.execute(
                "createSchema",
                session -> session.send(CREATE)
                        .then(session.row(Sql.of("SELECT COUNT(*) FROM fencing_guard_slot")))
                        .filter(count -> count.number() <= SLOTS && !session.isCancelled())
                        .flatMap(count -> session.send(FILL))
                        .then());
    }

    @Override
    public Mono<Boolean> acquire(CallRunner<Connection> runner, Connection connection, Mode mode) {
        if (mode == Mode.TRY_IN_CALLERS && keys.size() > 1) {
            throw new IllegalArgumentException("tryLock takes one name on MySQL and MariaDB, which cannot release a row"
                    + " before the transaction ends; use tryWithLock for the " + description);
        }
        Duration lockTimeout = runner.options().lockTimeout();
        return runner.inCallerTransaction(
                connection,
                description,
                session -> (mode.waits() ? waitForLock(session, mode, lockTimeout) : tryLock(session, mode))
                        .onErrorMap(e -> MySqlFailure.number(e) == NO_SUCH_TABLE, this::incompleteTable));
    }

    private Mono<Boolean> waitForLock(MonitoredSession<?> session, Mode mode, Duration lockTimeout) {
        if (mode.isOwn()) {
            return mode == Mode.WAIT_IN_LIMITED
                    ? increment(session)
                    : MySqlWaits.pipelined(session, lockTimeout, increment(session));
        }
        return MySqlWaits.pipelined(session, lockTimeout, read(session, " FOR UPDATE"))
                .flatMap(counters -> requireCurrentSnapshot(session, counters).then(increment(session)));
    }

    /**
     * Locks the slots without waiting. A row that is not returned is locked by another session, or missing. The call
     * then emits false, or fails if the table's extra row is missing. The rows that were free stay locked until the
     * transaction ends.
     */
    private Mono<Boolean> tryLock(MonitoredSession<?> session, Mode mode) {
        return read(session, " FOR UPDATE SKIP LOCKED").flatMap(counters -> {
            if (counters.size() < keys.size()) {
                return session.send(FILLED)
                        .flatMap(last -> last.rows().isEmpty() ? Mono.error(incompleteTable(null)) : Mono.just(false));
            }
            return mode.isOwn()
                    ? increment(session)
                    : requireCurrentSnapshot(session, counters).then(increment(session));
        });
    }

    /**
     * Fails if the snapshot's counters differ from the locked rows'. Without earlier reads, the snapshot starts here.
     */
    private Mono<Void> requireCurrentSnapshot(MonitoredSession<?> session, List<String> counters) {
        return read(session, "")
                .filter(snapshot -> !snapshot.equals(counters))
                .flatMap(snapshot -> Mono.error(new FencingGuardException(
                        Kind.TRANSIENT,
                        description + ": the transaction's snapshot lacks the commit of the last holder; restart the"
                                + " transaction, and lock before the first read or use READ COMMITTED",
                        null)));
    }

    private Mono<List<String>> read(MonitoredSession<?> session, String locking) {
        return chunks().concatMap(chunk -> session.send(READ.formatted(chunk) + locking))
                .concatMapIterable(Reply::texts)
                .collectList();
    }

    /** Increments the counters, which also locks their rows. Emits true, or fails if a row is missing. */
    private Mono<Boolean> increment(MonitoredSession<?> session) {
        return chunks().concatMap(
                        chunk -> session.send(INCREMENT.formatted(chunk)).map(Reply::count))
                .reduce(0L, Long::sum)
                .flatMap(rows -> rows == keys.size() ? Mono.just(true) : Mono.error(incompleteTable(null)));
    }

    private Flux<String> chunks() {
        return Flux.fromIterable(keys)
                .buffer(CHUNK_SIZE)
                .map(chunk -> chunk.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }

    private FencingGuardException incompleteTable(@Nullable Throwable cause) {
        return new FencingGuardException(
                Kind.PERMANENT,
                description
                        + ": the table fencing_guard_slot is missing or lacks rows; run TransactionLock.createSchema()",
                cause);
    }
}
