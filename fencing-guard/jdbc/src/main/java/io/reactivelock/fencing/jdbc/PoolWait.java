package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.session.PendingCalls;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;

/**
 * Limits how long a lock holder waits for a pooled connection. Some pools wait forever, and the lock would stay held
 * meanwhile. The dead-connection detector therefore interrupts the borrowing thread after the guard's
 * {@code silenceLimit}, unless that is zero. An instance serves one wait.
 */
final class PoolWait {

    private final Thread thread = Thread.currentThread();

    // Guarded by this
    private boolean hasEnded;
    private boolean hasInterrupted;

    private PoolWait() {}

    /**
     * Borrows on the current thread, which is interrupted at the limit. The pool's {@link SQLException} then becomes a
     * {@link SQLTransientConnectionException}. A pool that ignores the interrupt keeps waiting.
     */
    static Connection borrow(FencedDatabase database, ThreadLeases.Call<Connection, SQLException> borrow)
            throws SQLException {
        PoolWait wait = new PoolWait();
        PendingCalls pendingCalls = database.detector().forConnection(wait::interrupt);
        pendingCalls.begin(PendingCalls.FOR_SERVER);
        try {
            return database.pool().checkOut(borrow::run);
        } catch (SQLException e) {
            throw pendingCalls.isGivenUp()
                    ? new SQLTransientConnectionException("no connection within the silenceLimit", "08001", e)
                    : e;
        } finally {
            pendingCalls.end(PendingCalls.FOR_SERVER);
            wait.end();
        }
    }

    private synchronized void interrupt() {
        if (!hasEnded && !thread.isInterrupted()) {
            hasInterrupted = true;
            thread.interrupt();
        }
    }

    /** Prevents a late interrupt, and clears the thread's interrupt flag if this class has set it. */
    private synchronized void end() {
        hasEnded = true;
        if (hasInterrupted) {
            Thread.interrupted();
        }
    }
}
