package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.session.PendingCalls;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;

/**
 * A holder's wait for a connection of its pool. Some pools wait without a limit, and the lock would stay taken
 * meanwhile. The detector therefore interrupts the thread at the silence limit.
 */
final class PoolWait {

    private final Thread thread = Thread.currentThread();

    // Guarded by this
    private boolean hasEnded;
    private boolean hasInterrupted;

    private PoolWait() {}

    static Connection borrow(Database database, ThreadLeases.Call<Connection, SQLException> borrow)
            throws SQLException {
        PoolWait own = new PoolWait();
        PendingCalls pendingCalls = database.detector().forConnection(own::interrupt);
        pendingCalls.begin(PendingCalls.FOR_SERVER);
        try {
            return database.pool().checkOut(borrow::run);
        } catch (SQLException e) {
            throw pendingCalls.isGivenUp()
                    ? new SQLTransientConnectionException("no connection within the silenceLimit", "08001", e)
                    : e;
        } finally {
            pendingCalls.end(PendingCalls.FOR_SERVER);
            own.end();
        }
    }

    private synchronized void interrupt() {
        if (!hasEnded && !thread.isInterrupted()) {
            hasInterrupted = true;
            thread.interrupt();
        }
    }

    private synchronized void end() {
        hasEnded = true;
        if (hasInterrupted) {
            Thread.interrupted();
        }
    }
}
