package io.reactivelock.fencing.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The pools that ask for the catalog or the schema when they prepare a statement, as the key of their cache. PostgreSQL's
 * driver answers a session's first such question with a query. Without auto-commit, that query would begin the
 * transaction ahead of the advance, which needs a commit of its own. A wrapper can hide the pool, so each connection
 * gets the chance to ask first.
 */
final class PreparingPools {
    private PreparingPools() {}

    /**
     * Lets the pool ask in auto-commit. Nothing is sent if it has its answers already.
     *
     * @param handle a connection to PostgreSQL without auto-commit, and without an open transaction
     */
    static void letAsk(Connection handle) throws SQLException {
        handle.setAutoCommit(true);
        try {
            handle.prepareStatement("SELECT 1").close();
        } finally {
            if (!handle.isClosed()) {
                handle.setAutoCommit(false);
            }
        }
    }
}
