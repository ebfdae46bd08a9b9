package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.call.PoolOverflow;
import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.shared.internal.framework.TransactionWaiters;
import io.reactivelock.sql.internal.pools.KnownPools;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;

/**
 * Limits how long a lock holder waits for a pooled connection. Some pools wait forever, and the lock would stay held
 * meanwhile. The dead-connection detector therefore interrupts the borrowing thread after the guard's
 * {@code silenceLimit}, unless that is zero. If transactions that wait for a lock keep the pool empty, an interrupt
 * instead diverts the holder to a {@link PoolOverflow}. An instance serves one wait.
 */
final class PoolWait {

    private final Thread thread = Thread.currentThread();
    private final JdbcPool pool;

    // Guarded by this
    private boolean hasEnded;
    private boolean hasInterrupted;
    private boolean isDiverted;

    private PoolWait(JdbcPool pool) {
        this.pool = pool;
    }

    /**
     * Borrows on the current thread, which is interrupted at the limit. The pool's {@link SQLException} then becomes a
     * {@link SQLTransientConnectionException}. A pool that ignores the interrupt keeps waiting.
     */
    static Connection borrow(FencedDatabase database, ThreadLeases.Call<Connection, SQLException> borrow)
            throws SQLException {
        JdbcPool pool = database.pool();
        PoolWait wait = new PoolWait(pool);
        PendingCalls pendingCalls = database.runner().detector().forConnection(wait::interrupt);
        pendingCalls.begin(PendingCalls.FOR_SERVER);
        try {
            return pool.checkOut(() -> borrowOrOverflow(pool, borrow));
        } catch (SQLException e) {
            throw pendingCalls.isGivenUp()
                    ? new SQLTransientConnectionException("no connection within the silenceLimit", "08001", e)
                    : e;
        } finally {
            pendingCalls.end(PendingCalls.FOR_SERVER);
            wait.end();
        }
    }

    /** Borrows for the guard, or for any holder, also one that is not fenced, within the pool's own time limit. */
    static Connection borrowOrOverflow(JdbcPool pool, ThreadLeases.Call<Connection, SQLException> borrow)
            throws SQLException {
        PoolWait wait = new PoolWait(pool);
        Disposable watch = TransactionWaiters.watch(wait::divert);
        Connection outside = null;
        try {
            return borrow.run();
        } catch (SQLException e) {
            if (!wait.end()) {
                throw e;
            }
            outside = imitate(pool.source());
        } finally {
            watch.dispose();
            if (wait.end()) {
                pool.overflow().endReservation(outside);
            }
        }
        return outside != null ? outside : borrow.run();
    }

    private static @Nullable Connection imitate(DataSource source) {
        try {
            return KnownPools.imitate(source);
        } catch (SQLException refused) {
            PoolOverflow.warnOfRefusal(refused);
            return null;
        }
    }

    private synchronized void divert() {
        if (!hasEnded
                && !hasInterrupted
                && !thread.isInterrupted()
                && KnownPools.canImitate(pool.source())
                && pool.overflow().tryReserve()) {
            isDiverted = true;
            interrupt();
        }
    }

    private synchronized void interrupt() {
        if (!hasEnded && !thread.isInterrupted()) {
            hasInterrupted = true;
            thread.interrupt();
        }
    }

    /**
     * Prevents a late interrupt, and clears the thread's interrupt flag if this class has set it. Returns whether the
     * holder has a reservation outside the pool.
     */
    private synchronized boolean end() {
        if (hasInterrupted && !hasEnded) {
            Thread.interrupted();
        }
        hasEnded = true;
        return isDiverted;
    }
}
