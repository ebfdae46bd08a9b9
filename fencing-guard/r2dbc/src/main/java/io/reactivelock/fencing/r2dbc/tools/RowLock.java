package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Statement;
import io.reactivelock.CheckReturnValue;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.dialects.Dialects;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.mysql.MySqlWaits;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.sql.internal.MySqlFailure;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A lock on existing rows for the length of a transaction: {@code SELECT ... FOR UPDATE} with a bounded wait and, in
 * {@link #withRows}, a cancel that reaches the server. With {@code SKIP LOCKED}, it claims the next jobs of a table.
 *
 * <p>Each subscription is a separate call. The server ends the wait after {@link FencingGuardOptions#lockTimeout()}.
 * This overrides the session's timeout, which is restored afterwards. MySQL and MariaDB round it up to whole seconds. A
 * timeout, a deadlock and a locked row under {@code NOWAIT} signal a transient
 * {@link io.reactivelock.fencing.FencingGuardException}. Other failures of the connection or the transaction, such as a
 * read-only server, are translated to that exception too. The remaining errors of the SELECT, such as a syntax error,
 * pass through unchanged. Results arrive on the driver's threads. Thread-safe.
 */
@CheckReturnValue
public final class RowLock {
    private static final String DESCRIPTION = "lock of rows";

    /** Finds a locking clause of any database, even in a comment or a literal. A server rejects another's clause. */
    private static final Pattern LOCKING = Pattern.compile(
            "\\b(FOR\\s+(NO\\s+KEY\\s+UPDATE|UPDATE|KEY\\s+SHARE|SHARE)|LOCK\\s+IN\\s+SHARE\\s+MODE)\\b",
            Pattern.CASE_INSENSITIVE);

    /** Saves PostgreSQL's {@code lock_timeout} in a custom setting, and overrides it within the transaction. */
    private static final String SET_TIMEOUT = """
            SELECT pg_catalog.set_config('fencing_guard.lock_timeout', pg_catalog.current_setting('lock_timeout'), true);
            SELECT pg_catalog.set_config('lock_timeout', '%d', true)""";

    private static final String RESTORE_TIMEOUT =
            "SELECT pg_catalog.set_config('lock_timeout', pg_catalog.current_setting('fencing_guard.lock_timeout'), true)";

    private final FencedLeases<Connection> leases;
    private final boolean isMySql;

    private RowLock(ConnectionFactory pool, FencingGuardOptions options) {
        this.leases = Dialects.leases(R2dbcPool.runner(pool, options));
        this.isMySql = R2dbcPool.isMySql(pool);
    }

    /**
     * Creates an instance with the default options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @return a new instance
     */
    public static RowLock create(ConnectionFactory pool) {
        return create(pool, FencingGuardOptions.defaults());
    }

    /**
     * Creates an instance with the given options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @param options the lock timeout is the wait time; grants and observer are not used
     * @return a new instance
     */
    public static RowLock create(ConnectionFactory pool, FencingGuardOptions options) {
        return new RowLock(pool, options);
    }

    /**
     * Begins a transaction at READ COMMITTED, locks the rows, runs the work and commits.
     *
     * <p>Emits the work's first value after the commit, or completes empty if the work was empty. If the SELECT returns
     * no row, as when {@code SKIP LOCKED} finds none free, it completes empty without calling the work. An error of the
     * work rolls back and passes through. A cancel stops the wait or the running statement on the server, and rolls
     * back. It cannot stop a commit.
     *
     * @param sql one SELECT with {@code FOR UPDATE}, or another locking clause; parameters are {@code $1}, {@code $2}
     *     and so on for PostgreSQL, and {@code ?} for MySQL
     * @param bind binds the parameters; called at each subscription
     * @param row reads a row
     * @param work receives the connection and the locked rows (at least one)
     * @param <R> type of a row
     * @param <T> type of the value
     * @return the work's value
     */
    public <R, T> Mono<T> withRows(
            String sql,
            UnaryOperator<Statement> bind,
            Function<? super Readable, ? extends R> row,
            BiFunction<? super Connection, ? super List<R>, ? extends Publisher<? extends T>> work) {
        requireLocking(sql);
        Objects.requireNonNull(work, "work");
        return leases.inTransaction(
                DESCRIPTION,
                connection -> this.<R>lock(connection, sql, bind, row)
                        .filter(rows -> !rows.isEmpty())
                        .flatMapMany(
                                rows -> GuardTransaction.<Connection, T>start(connection, it -> work.apply(it, rows))));
    }

    /**
     * Locks rows until the caller's transaction ends. Roll back after an error. A cancel does not stop the wait, as
     * described for {@link TransactionLock#lock}.
     *
     * <p>At MySQL's REPEATABLE READ, the locked rows are current, but plain reads still use the transaction's snapshot.
     *
     * @param connection a connection with an open transaction
     * @param sql one SELECT with {@code FOR UPDATE}, or another locking clause
     * @param bind binds the parameters; called at each subscription
     * @param row reads a row
     * @param <R> type of a row
     * @return the locked rows, possibly an empty list
     */
    public <R> Mono<List<R>> lock(
            Connection connection,
            String sql,
            UnaryOperator<Statement> bind,
            Function<? super Readable, ? extends R> row) {
        requireLocking(sql);
        Objects.requireNonNull(bind, "bind");
        Objects.requireNonNull(row, "row");
        Mono<List<R>> rows = Flux.defer(
                        () -> bind.apply(connection.createStatement(sql)).execute())
                .concatMap(result -> result.<R>map(row))
                .collectList();
        // cache() reads the whole reply even after a cancellation, because drivers leak or misread the rest of it.
        Mono<List<R>> select = Mono.defer(rows::cache);
        return Mono.defer(() -> withLockTimeout(leases.runner().join(connection, DESCRIPTION), select))
                .onErrorMap(e -> isMappingError(e) ? e : leases.runner().explain(DESCRIPTION, e));
    }

    /** Runs the user's SELECT under the lock timeout, and restores the previous timeout. */
    private <T> Mono<T> withLockTimeout(MonitoredSession<?> session, Mono<T> select) {
        Duration timeout = leases.runner().options().lockTimeout();
        if (isMySql) {
            return MySqlWaits.sequential(session, timeout, select);
        }
        // The statements are pipelined, and an error in one cancels the others.
        return Mono.zip(
                        session.send(SET_TIMEOUT.formatted(timeout.toMillis())),
                        session.limit(select),
                        session.send(RESTORE_TIMEOUT))
                .map(replies -> replies.getT2());
    }

    /**
     * Returns whether this is the error of r2dbc-mariadb 1.4 for reading a column as the wrong type. It has no error
     * number, and would otherwise be translated as a lost connection.
     */
    private boolean isMappingError(Throwable error) {
        return isMySql && error instanceof R2dbcTransientResourceException && MySqlFailure.number(error) == 0;
    }

    private static void requireLocking(String sql) {
        if (!LOCKING.matcher(sql).find()) {
            throw new IllegalArgumentException(
                    "sql must be a SELECT with FOR UPDATE or another locking clause, but was: "
                            + FencingGuardException.excerpt(sql));
        }
    }
}
