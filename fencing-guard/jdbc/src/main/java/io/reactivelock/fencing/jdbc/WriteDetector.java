package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.WriteFencing;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.shared.internal.HiddenPart;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Watches a connection of {@link WriteFencing} for the first write of a lock holder. Until then, its leases are
 * suspended, so it behaves like the pool's own connection. The connection's lock guards each call.
 */
record WriteDetector(Checkout checkout, @Nullable Policy policy) {
    /**
     * @param fencesCalls see {@link WriteFencing#fenceWrites}
     * @param rejection the reason with which a write fails, or null if the write is fenced
     */
    record Policy(boolean fencesCalls, @Nullable String rejection) {}

    /** Returns whether the next statement belongs to a lock holder that has not written on this connection. */
    boolean isWatching() {
        return !checkout.leases().suspended().isEmpty();
    }

    /**
     * Fences or rejects a write. A call of a function or procedure may only read, so it is never rejected.
     *
     * @param sql the statement's SQL strings, which tell MySQL's DDL from a procedure call
     */
    void before(UserStatement statement, List<String> sql) throws SQLException {
        if (policy == null || !statement.mayWrite()) {
            return;
        }
        boolean isCertain = statement.has(StatementKind.WRITE)
                || statement.has(StatementKind.MAINTENANCE)
                || sql.stream().anyMatch(StatementText::startsWithWrite);
        String rejection = policy.rejection();
        if (rejection != null) {
            if (isCertain && !isInReadOnlyTransaction()) {
                throw FencedTransaction.rejection(checkout.leases().suspended(), rejection);
            }
        } else if (isCertain) {
            checkout.leases().resume();
        } else if (!isInReadOnlyTransaction()) {
            beforeCall(statement, policy.fencesCalls());
        }
    }

    /** On MySQL, a fenced query would repeat the advance, which a replica without {@code read_only} would accept. */
    private void beforeCall(UserStatement statement, boolean fencesCalls) throws SQLException {
        if (fencesCalls && (checkout.isPostgres() || statement.isWrite())) {
            checkout.leases().resume();
        } else {
            HiddenPart.logOnce("Code under a lock calls a function or procedure through a pool for reads whose server"
                    + " accepts writes. If that call writes, it is not fenced. Make the pool's sessions read-only");
        }
    }

    private boolean isInReadOnlyTransaction() throws SQLException {
        return checkout.isPostgres() && new PgDriver(checkout.delegate()).beginsReadOnly();
    }
}
