package io.reactivelock.fencing.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a statement's warnings and update count on MySQL or MariaDB. The server keeps them only until the next
 * statement, so {@link ResultPreserver} saves them before the guard commits. The proxies return the warnings, and the
 * count replaces {@code ROW_COUNT()} in the next statement. Saving costs a round trip only if there are warnings.
 *
 * <p>The copy behaves like its driver. MariaDB Connector/J 3.5 has one list for the connection and its statements, and
 * returns it only once. MySQL Connector/J 9.7 has warnings only on statements, and keeps them until they are cleared.
 */
final class MySqlDiagnostics {
    private final long rows;
    private final boolean isConnectionWide;
    private volatile @Nullable SQLWarning warnings;

    MySqlDiagnostics(Connection connection, Statement statement) throws SQLException {
        SQLWarning connectionWarnings = connection.getWarnings();
        this.isConnectionWide = connectionWarnings != null;
        this.warnings = isConnectionWide ? connectionWarnings : statement.getWarnings();
        // Druid 1.2 and P6Spy 3.9 lack getLargeUpdateCount; see https://github.com/p6spy/p6spy/pull/566.
        this.rows = statement.getUpdateCount();
    }

    /** Returns the statement's update count, which is -1 for a query. */
    long rows() {
        return rows;
    }

    boolean hasWarnings() {
        return warnings != null;
    }

    /**
     * Emulates {@code getWarnings} of the statement or of the connection. Reading connection-wide warnings clears them.
     */
    @Nullable
    SQLWarning getWarnings(boolean onStatement) {
        SQLWarning result = onStatement || isConnectionWide ? warnings : null;
        if (isConnectionWide) {
            warnings = null;
        }
        return result;
    }

    /** Emulates {@code clearWarnings} of the statement or of the connection. */
    void clearWarnings(boolean onStatement) {
        if (onStatement || isConnectionWide) {
            warnings = null;
        }
    }
}
