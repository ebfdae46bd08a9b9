package io.reactivelock.fencing.jdbc;

import java.sql.SQLException;

/**
 * Detects Hibernate's {@code find}, which logs an {@link SQLException} that ends the transaction, and returns null as
 * for a missing row. Without the guard, the failed rollback then reports an outage. The guard's rollback succeeds, so
 * its errors must reach that method unchecked. All other callers get the {@code SQLException} that they expect.
 */
final class HibernateFind {
    private HibernateFind() {}

    /** Walks the stack, so call it only after a failure. */
    static boolean isCalling() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("find")
                        && frame.getClassName().startsWith("org.hibernate.")));
    }
}
