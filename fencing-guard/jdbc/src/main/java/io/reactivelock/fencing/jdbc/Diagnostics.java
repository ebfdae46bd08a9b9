package io.reactivelock.fencing.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * The warnings and the row count of a statement on MySQL or MariaDB. The server keeps them only until the next
 * statement, so they are read before the guard commits. Asking costs a round trip only if there are warnings.
 *
 * <p>MariaDB's driver has one list for the connection and its statements, and hands it out once. Connector/J has no
 * warnings of the connection, and a statement keeps its own until the application clears them.
 */
final class Diagnostics {
    private final long rows;
    private final boolean isOfConnection;
    private volatile @Nullable SQLWarning warnings;

    private Diagnostics(long rows, boolean isOfConnection, @Nullable SQLWarning warnings) {
        this.rows = rows;
        this.isOfConnection = isOfConnection;
        this.warnings = warnings;
    }

    static Diagnostics of(Connection connection, Statement statement) throws SQLException {
        SQLWarning ofConnection = connection.getWarnings();
        SQLWarning warnings = ofConnection != null ? ofConnection : statement.getWarnings();
        // Druid and P6Spy do not implement getLargeUpdateCount.
        return new Diagnostics(statement.getUpdateCount(), ofConnection != null, warnings);
    }

    long rows() {
        return rows;
    }

    /** Returns the warnings that a statement would report now, and leaves them in place. */
    @Nullable
    SQLWarning ofStatement() {
        return warnings;
    }

    /** Answers {@code getWarnings} of a statement or of the connection, as the driver would. */
    @Nullable
    SQLWarning handOut(boolean toStatement) {
        SQLWarning answer = toStatement || isOfConnection ? warnings : null;
        if (isOfConnection) {
            warnings = null;
        }
        return answer;
    }

    /** Follows {@code clearWarnings} of a statement or of the connection. */
    void clear(boolean byStatement) {
        if (byStatement || isOfConnection) {
            warnings = null;
        }
    }
}
