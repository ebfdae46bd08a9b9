package io.reactivelock.fencing.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * The warnings and the row count of a statement on MySQL or MariaDB. The server keeps them only until the next
 * statement, so they are read before the guard commits. Asking costs a round trip only if there are warnings.
 */
record Diagnostics(
        @Nullable SQLWarning ofStatement, @Nullable SQLWarning ofConnection, long rows) {

    static Diagnostics of(Connection connection, Statement statement) throws SQLException {
        return new Diagnostics(statement.getWarnings(), connection.getWarnings(), statement.getLargeUpdateCount());
    }
}
