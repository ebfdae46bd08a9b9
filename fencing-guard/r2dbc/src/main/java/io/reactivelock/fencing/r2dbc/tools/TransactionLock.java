package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.CheckReturnValue;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.NestedWriteCheck;
import io.reactivelock.fencing.internal.dialects.Dialects;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.fencing.r2dbc.tools.NameLock.Mode;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A lock on a name for the length of a transaction. Use it when no row exists to lock. It needs no lease time or
 * fencing token, because only the end of the transaction or session releases it.
 *
 * <p>PostgreSQL locks the first eight bytes of the name's SHA-256 with {@code pg_advisory_xact_lock}. Other users of
 * advisory locks in the database share these keys. On MySQL and MariaDB, the first two bytes select one of 65,536 rows
 * in a table that {@link #createSchema} creates. These numbers stay the same in every version. Names with the same
 * number block each other, which never weakens exclusion. Several names are locked in a fixed order.
 *
 * <p>Each subscription is a separate call. The server ends the wait for each name after
 * {@link FencingGuardOptions#lockTimeout()}. This overrides the session's timeout, which is restored afterwards. MySQL
 * and MariaDB round it up to whole seconds. Errors of the work pass through. Other database failures signal
 * {@link io.reactivelock.fencing.FencingGuardException}, which is transient after a timeout or a deadlock. A standby
 * rejects the lock. Results arrive on the driver's threads. Thread-safe.
 */
@CheckReturnValue
public final class TransactionLock {
    private final ConnectionFactory pool;
    private final FencedLeases<Connection> leases;
    private final boolean isMySql;

    private TransactionLock(ConnectionFactory pool, FencingGuardOptions options) {
        this.pool = pool;
        this.leases = Dialects.leases(R2dbcPool.runner(pool, options));
        this.isMySql = R2dbcPool.isMySql(pool);
    }

    /**
     * Creates an instance with the default options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @return a new instance
     */
    public static TransactionLock create(ConnectionFactory pool) {
        return create(pool, FencingGuardOptions.defaults());
    }

    /**
     * Creates an instance with the given options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @param options the lock timeout is the wait time; grants and observer are not used
     * @return a new instance
     */
    public static TransactionLock create(ConnectionFactory pool, FencingGuardOptions options) {
        return new TransactionLock(Objects.requireNonNull(pool, "pool"), options);
    }

    /**
     * Creates and fills the table {@code fencing_guard_slot} on MySQL and MariaDB. PostgreSQL needs no table, so the
     * call does nothing there. It can be repeated, even concurrently or while names are locked. A cancel takes effect
     * between two statements.
     *
     * @return completion when the table is complete
     */
    public Mono<Void> createSchema() {
        return isMySql ? SlotTableLock.createSchema(leases.runner()) : Mono.empty();
    }

    /**
     * Calls {@link #withLock(Collection, Function)} with one name.
     *
     * @param name the lock name
     * @param work runs statements on the connection
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Mono<T> withLock(String name, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return withLock(List.of(name), work);
    }

    /**
     * Begins a transaction at READ COMMITTED, locks the names, runs the work and commits.
     *
     * <p>Emits the work's first value after the commit, or completes empty if the work was empty. An error of the work
     * rolls back and passes through. A cancel stops the wait or the running statement on the server, and rolls back. It
     * cannot stop a commit. A nested call on the same pool for the same name, or for one with the same number, fails at
     * once, because it would wait for itself.
     *
     * @param names the lock names, at least one
     * @param work runs statements on the connection, which ends with the work
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Mono<T> withLock(
            Collection<String> names, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return inTransaction(nameLock(names), Mode.WAIT_IN_OWN, work);
    }

    /**
     * Runs the work like {@link #withLock(Collection, Function)} if all names are free. Otherwise it completes empty
     * without calling the work. A nested call for a name of the enclosing call fails instead.
     *
     * @param names the lock names, at least one
     * @param work runs statements on the connection
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Mono<T> tryWithLock(
            Collection<String> names, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return inTransaction(nameLock(names), Mode.TRY_IN_OWN, work);
    }

    /**
     * Waits for the locks, and holds them until the caller's transaction ends. Roll back after an error.
     *
     * <p>An older snapshot would miss the previous holder's commit. PostgreSQL therefore needs READ COMMITTED. MySQL
     * accepts every level, and fails with a transient error if the snapshot is too old. At REPEATABLE READ, lock before
     * the first read.
     *
     * <p>A cancel does not stop the wait, which can last up to the lock timeout for each name. A cancel request names a
     * session, not a statement, and could hit the caller's next statement. If the guard or a tool of this package began
     * the transaction, cancelling that outer call does stop the wait.
     *
     * @param connection a connection with an open transaction
     * @param names the lock names, at least one
     * @return completion when all are locked
     */
    public Mono<Void> lock(Connection connection, String... names) {
        return nameLock(List.of(names))
                .acquire(leases.runner(), connection, Mode.WAIT_IN_CALLERS)
                .then();
    }

    /**
     * Takes the locks like {@link #lock} if all names are free. Otherwise it takes none.
     *
     * @param connection a connection with an open transaction
     * @param names the lock names, at least one. MySQL and MariaDB take exactly one, because they cannot release a row
     *     before the transaction ends; use {@link #tryWithLock} for several
     * @return whether all are locked
     */
    public Mono<Boolean> tryLock(Connection connection, String... names) {
        return nameLock(List.of(names)).acquire(leases.runner(), connection, Mode.TRY_IN_CALLERS);
    }

    /** Validates the names, and returns their lock without acquiring it. */
    private NameLock nameLock(Collection<String> names) {
        return isMySql ? SlotTableLock.of(names) : AdvisoryLockSql.of(names);
    }

    /**
     * Locks the names in a new transaction, and runs the work. The keys are recorded in the Reactor Context, so that a
     * nested call for one of them fails instead of waiting for the outer call.
     */
    private <T> Mono<T> inTransaction(
            NameLock locks, Mode mode, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        List<String> keys = locks.keys().stream().map(key -> "lock " + key).toList();
        Function<Connection, Publisher<T>> whenLocked = connection -> Flux.using(
                () -> new AtomicBoolean(true),
                isRunning ->
                        NestedWriteCheck.<T>mark(pool, keys, GuardTransaction.start(connection, work), isRunning::get),
                isRunning -> isRunning.set(false));
        Mono<T> call = leases.inLockingTransaction(
                locks.description(),
                isLimited -> connection -> locks.acquire(
                                leases.runner(), connection, isLimited && mode.waits() ? Mode.WAIT_IN_LIMITED : mode)
                        .filter(all -> all)
                        .flatMapMany(all -> whenLocked.apply(connection)));
        return NestedWriteCheck.rejectInside(pool, keys, locks.description(), call);
    }
}
