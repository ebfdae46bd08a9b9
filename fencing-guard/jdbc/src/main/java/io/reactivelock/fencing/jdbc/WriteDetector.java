package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.WriteFencing;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Watches a connection of {@link WriteFencing} for the first write of a lock holder. Until then, its leases are
 * suspended, so it behaves like the pool's own connection. The connection's lock guards each call.
 *
 * @param rejection the reason with which a write fails, or null if the write is fenced
 */
record WriteDetector(Checkout checkout, @Nullable String rejection) {
    /** Returns whether the next statement belongs to a lock holder that has not written on this connection. */
    boolean isWatching() {
        return !checkout.leases().suspended().isEmpty();
    }

    /**
     * Resumes the leases if a statement may write, or rejects it. A query that calls a function is fenced, but it is
     * not rejected, because it probably only reads.
     */
    void before(UserStatement statement) throws SQLException {
        if (rejection != null) {
            if (statement.isWrite() && !isInReadOnlyTransaction()) {
                throw FencedTransaction.rejection(checkout.leases().suspended(), rejection);
            }
        } else if (statement.isWrite() || (statement.mayWrite() && !isInReadOnlyTransaction())) {
            checkout.leases().resume();
        }
    }

    private boolean isInReadOnlyTransaction() throws SQLException {
        return checkout.isPostgres() && new PgDriver(checkout.delegate()).beginsReadOnly();
    }
}
