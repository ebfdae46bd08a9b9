package io.reactivelock.fencing.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.sql.internal.PositionalSql;
import java.sql.Blob;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes the guard's own SQL over JDBC, and reads all rows, the last result's row or update count, and PostgreSQL's
 * notices into a {@link Reply}. It blocks. {@link JdbcSession} calls it under the session's lock.
 */
final class GuardSqlExecutor {
    private GuardSqlExecutor() {}

    static Reply send(Connection connection, Sql sql, boolean isMySql) throws SQLException {
        return isMySql
                ? run(connection, sql, true)
                : new PgDriver(connection).withoutAutosave(() -> run(connection, positional(sql), false));
    }

    private static Sql positional(Sql sql) {
        if (sql.values().isEmpty()) {
            return sql;
        }
        PositionalSql positional =
                sql.isOfUser() ? PositionalSql.of(sql.text(), sql.values().size()) : PositionalSql.of(sql.text());
        return new Sql(positional.text(), positional.arrange(sql.values()), sql.isOfUser());
    }

    /** Executes with fetch size 0, because the application's default would leave a cursor open and delay completion. */
    private static Reply run(Connection connection, Sql sql, boolean isMySql) throws SQLException {
        if (sql.values().isEmpty()) {
            try (Statement statement = connection.createStatement()) {
                statement.setEscapeProcessing(false);
                statement.setFetchSize(0);
                return read(statement, statement.execute(sql.text()), sql, isMySql);
            }
        }
        try (PreparedStatement statement = connection.prepareStatement(sql.text())) {
            for (int i = 0; i < sql.values().size(); i++) {
                statement.setObject(i + 1, sql.values().get(i));
            }
            statement.setFetchSize(0);
            return read(statement, statement.execute(), sql, isMySql);
        }
    }

    private static Reply read(Statement statement, boolean startsWithRows, Sql sql, boolean isMySql)
            throws SQLException {
        List<List<@Nullable Object>> rows = new ArrayList<>();
        long count = -1;
        // pgjdbc gives a CALL the update count -1, which otherwise marks the end of the results.
        int calls = isMySql ? 0 : countCalls(sql.text());
        for (boolean hasRows = startsWithRows; ; hasRows = statement.getMoreResults()) {
            long next = hasRows ? addRows(statement, rows) : statement.getUpdateCount();
            if (next >= 0) {
                count = next;
            } else if (calls-- == 0) {
                break;
            }
        }
        List<Reply.Notice> notices = new ArrayList<>();
        // on MySQL, the warnings would cost a round trip
        for (SQLWarning next = isMySql ? null : statement.getWarnings(); next != null; next = next.getNextWarning()) {
            notices.add(PgDriver.notice(next));
        }
        return new Reply(rows, count, notices);
    }

    /** May count too many, as in a literal, which is harmless. */
    private static int countCalls(String text) {
        int calls = 0;
        for (int at = text.indexOf("CALL "); at >= 0; at = text.indexOf("CALL ", at + 1)) {
            calls++;
        }
        return calls;
    }

    /**
     * Appends the current result's rows, and returns their number. Every binary value is decoded as UTF-8, because a
     * string in a binary character set arrives as bytes.
     */
    private static int addRows(Statement statement, List<List<@Nullable Object>> rows) throws SQLException {
        int before = rows.size();
        try (ResultSet result = statement.getResultSet()) {
            int columns = result.getMetaData().getColumnCount();
            while (result.next()) {
                List<@Nullable Object> row = new ArrayList<>(columns);
                for (int i = 1; i <= columns; i++) {
                    Object value = result.getObject(i);
                    boolean isBinary = value instanceof byte[] || value instanceof Blob;
                    row.add(isBinary ? new String(result.getBytes(i), UTF_8) : value);
                }
                rows.add(row);
            }
        }
        return rows.size() - before;
    }
}
