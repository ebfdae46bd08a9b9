package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.mysql.MySqlWaits;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.r2dbc.tools.Tools.Mode;
import io.reactivelock.sql.internal.MySqlFailure;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The locks of several names on MySQL: rows of a table that is filled once.
 *
 * <p>{@code GET_LOCK} belongs to the session, so it would outlive a caller's transaction. A row for each name would
 * need inserts, whose gap locks block other names and deadlock the waiters. Existing rows have neither problem.
 *
 * <p>Each holder counts a turn in its rows. A snapshot that lacks a turn therefore lacks a holder's commit (T1). The
 * write also makes a replica reject the lock, and lets a cluster with several primaries commit only one of two holders.
 */
final class LockSlots implements Tools.Names {
    /** The number of slots, and the slot of an extra row that proves that the table is filled. No name locks it. */
    private static final int SLOTS = 65_536;

    /** The slots of one statement. With a much longer list, the server may scan and lock the whole table. */
    private static final int CHUNK = 200;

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
    private static final String TURN =
            "UPDATE fencing_guard_slot FORCE INDEX (PRIMARY) SET turns = turns + 1 WHERE slot IN (%s) ORDER BY slot";

    /** A locking read, because a plain one would begin the snapshot of a caller that tries again. */
    private static final String FILLED = READ.formatted(SLOTS) + " LOCK IN SHARE MODE";

    private final CallRunner<Connection> runner;
    private final String what;
    private final List<Long> slots;

    LockSlots(CallRunner<Connection> runner, Collection<String> names) {
        this.runner = runner;
        this.what = AdvisoryLocks.of(names).what();
        this.slots = names.stream().map(LockSlots::slot).distinct().sorted().toList();
    }

    static long slot(String name) {
        return AdvisoryLocks.key(name) >>> 48;
    }

    /** Fills the table only if rows are missing, because the insert would wait for every holder. */
    static Mono<Void> createSchema(CallRunner<Connection> runner) {
        return runner.execute(
                "createSchema",
                link -> link.send(CREATE)
                        .then(link.row(Sql.of("SELECT COUNT(*) FROM fencing_guard_slot")))
                        .filter(count -> count.number() <= SLOTS && !link.isCancelled())
                        .flatMap(count -> link.send(FILL))
                        .then());
    }

    @Override
    public String what() {
        return what;
    }

    @Override
    public List<Long> keys() {
        return slots;
    }

    @Override
    public Function<Connection, Mono<Boolean>> locking(Mode mode) {
        if (mode == Mode.TRY_IN_CALLERS && slots.size() > 1) {
            throw new IllegalArgumentException("tryLock takes one name on MySQL and MariaDB, which cannot release a row"
                    + " before the transaction ends; use tryWithLock for the " + what);
        }
        return connection -> runner.inCallerTransaction(
                connection,
                what,
                link -> (mode.waits() ? await(link, mode) : attempt(link, mode))
                        .onErrorMap(e -> MySqlFailure.number(e) == NO_SUCH_TABLE, this::incomplete));
    }

    private Mono<Boolean> await(MonitoredSession<?> link, Mode mode) {
        Duration lockTimeout = runner.options().lockTimeout();
        if (mode.isOwn()) {
            return mode == Mode.WAIT_IN_LIMITED ? turn(link) : MySqlWaits.pipelined(link, lockTimeout, turn(link));
        }
        return MySqlWaits.pipelined(link, lockTimeout, read(link, " FOR UPDATE"))
                .flatMap(turns -> requireCurrent(link, turns).then(turn(link)));
    }

    private Mono<Boolean> attempt(MonitoredSession<?> link, Mode mode) {
        return read(link, " FOR UPDATE SKIP LOCKED").flatMap(turns -> {
            if (turns.size() < slots.size()) {
                return link.send(FILLED)
                        .flatMap(last -> last.rows().isEmpty() ? Mono.error(incomplete(null)) : Mono.just(false));
            }
            return mode.isOwn() ? turn(link) : requireCurrent(link, turns).then(turn(link));
        });
    }

    /** Compares the locked rows with the snapshot. Without earlier reads, the snapshot begins here, after the wait. */
    private Mono<Void> requireCurrent(MonitoredSession<?> link, List<String> turns) {
        return read(link, "")
                .filter(snapshot -> !snapshot.equals(turns))
                .flatMap(snapshot -> Mono.error(new FencingGuardException(
                        Kind.TRANSIENT,
                        what + ": the transaction's snapshot lacks the commit of the last holder; restart the"
                                + " transaction, and lock before the first read or use READ COMMITTED",
                        null)));
    }

    private Mono<List<String>> read(MonitoredSession<?> link, String locking) {
        return chunks().concatMap(chunk -> link.send(READ.formatted(chunk) + locking))
                .concatMapIterable(Reply::texts)
                .collectList();
    }

    private Mono<Boolean> turn(MonitoredSession<?> link) {
        return chunks().concatMap(chunk -> link.send(TURN.formatted(chunk)).map(Reply::count))
                .reduce(0L, Long::sum)
                .flatMap(rows -> rows == slots.size() ? Mono.just(true) : Mono.error(incomplete(null)));
    }

    private Flux<String> chunks() {
        return Flux.fromIterable(slots)
                .buffer(CHUNK)
                .map(chunk -> chunk.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }

    private FencingGuardException incomplete(@Nullable Throwable cause) {
        return new FencingGuardException(
                Kind.PERMANENT,
                what + ": the table fencing_guard_slot is missing or lacks rows; run TransactionLock.createSchema()",
                cause);
    }
}
