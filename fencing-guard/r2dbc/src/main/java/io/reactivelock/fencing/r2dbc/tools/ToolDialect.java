package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.dialects.Dialects;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import reactor.core.publisher.Mono;

/**
 * The database-specific parts of {@link RowLock} and {@link TransactionLock}. Lock names are validated at once, and SQL
 * is sent on subscription. Implementations are thread-safe.
 */
interface ToolDialect {
    static ToolDialect of(ConnectionFactory pool, FencingGuardOptions options) {
        FencedLeases<Connection> leases = Dialects.leases(R2dbcPool.runner(pool, options));
        return R2dbcPool.isMySql(pool) ? new MySqlToolDialect(leases) : new PostgresToolDialect(leases);
    }

    /** Returns the source of transactions that check the fenced leases around them. */
    FencedLeases<Connection> leases();

    /**
     * Runs the user's SELECT under the lock timeout, and restores the previous timeout. The connection must have an
     * open transaction.
     */
    <T> Mono<T> lockRows(Connection connection, String description, Mono<T> select);

    /** Returns the lock for some names, without acquiring it. */
    NameLock nameLock(Collection<String> names);

    /** Creates the table that a {@link NameLock} needs, if the database needs one. */
    Mono<Void> createLockTable();

    /**
     * The lock on the names of one {@link TransactionLock} call.
     *
     * @param description describes the names in error messages
     * @param keys the distinct numbers that the database locks
     * @param acquire locks the names in the connection's transaction, and emits whether all are locked. A mode that
     *     waits never emits false, but fails at the lock timeout
     */
    record NameLock(String description, List<Long> keys, BiFunction<Connection, Mode, Mono<Boolean>> acquire) {}

    /** Whether to wait for a lock, and whether the transaction is the tool's own or the caller's. */
    enum Mode {
        WAIT_IN_OWN,
        /** Waits in the tool's own transaction, whose begin has already set the lock timeout. */
        WAIT_IN_LIMITED,
        TRY_IN_OWN,
        WAIT_IN_CALLERS,
        TRY_IN_CALLERS;

        boolean waits() {
            return this != TRY_IN_OWN && this != TRY_IN_CALLERS;
        }

        boolean isOwn() {
            return this != WAIT_IN_CALLERS && this != TRY_IN_CALLERS;
        }
    }
}
