package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.fencing.internal.Waits;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.List;

/**
 * A holder's wait for a connection of its pool. A pool waits for its whole timeout if the server is unreachable, and the
 * lock would stay taken meanwhile. The watch interrupts the thread after a lease time instead.
 */
final class PoolWait {

    private final Thread thread = Thread.currentThread();

    // Guarded by this
    private boolean hasEnded;
    private boolean hasInterrupted;

    private PoolWait() {}

    static Connection borrow(Database database, List<BoundLease> leases) throws SQLException {
        PoolWait own = new PoolWait();
        Waits waits = database.watch().forConnection(own::interrupt);
        waits.under(leases.get(leases.size() - 1).lease()::remaining);
        waits.begin(Waits.FOR_SERVER);
        try {
            return database.pool().source().getConnection();
        } catch (SQLException e) {
            throw waits.isGivenUp()
                    ? new SQLTransientConnectionException("no connection: the server does not answer", "08001", e)
                    : e;
        } finally {
            waits.end(Waits.FOR_SERVER);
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
