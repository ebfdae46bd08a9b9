package io.reactivelock.fencing.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.shared.internal.TextCache;
import java.sql.Blob;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Sends a statement of the protocol, and reads its whole reply. */
final class Statements {
    private static final Pattern NUMBERED = Pattern.compile("\\$(\\d++)");

    private Statements() {}

    static Reply send(Connection connection, Sql sql, boolean isMySql) throws SQLException {
        return isMySql
                ? run(connection, sql, true)
                : new PgDriver(connection).withoutAutosave(() -> run(connection, sql, false));
    }

    /** The application's default fetch size would leave a cursor open, and put off the end of the statement. */
    private static Reply run(Connection connection, Sql sql, boolean isMySql) throws SQLException {
        if (sql.values().isEmpty()) {
            try (Statement statement = connection.createStatement()) {
                statement.setEscapeProcessing(false);
                statement.setFetchSize(0);
                return read(statement, statement.execute(sql.text()), isMySql);
            }
        }
        Marked marked = isMySql ? null : Marked.of(sql);
        try (PreparedStatement statement = connection.prepareStatement(marked == null ? sql.text() : marked.text())) {
            int count = marked == null ? sql.values().size() : marked.indexes().size();
            for (int i = 0; i < count; i++) {
                statement.setObject(
                        i + 1,
                        sql.values().get(marked == null ? i : marked.indexes().get(i)));
            }
            statement.setFetchSize(0);
            return read(statement, statement.execute(), isMySql);
        }
    }

    /** A text with JDBC's markers for PostgreSQL's numbered parameters, which can repeat, and the value of each marker. */
    private record Marked(String text, List<Integer> indexes) {
        private static final TextCache<Marked> OF_GUARD = new TextCache<>(text -> of(text, Integer.MAX_VALUE));

        static Marked of(Sql sql) {
            return sql.isOfUser() ? of(sql.text(), sql.values().size()) : OF_GUARD.of(sql.text());
        }

        private static Marked of(String numbered, int values) {
            List<Integer> indexes = new ArrayList<>();
            String text = NUMBERED.matcher(numbered).replaceAll(parameter -> {
                int number = Integer.parseInt(parameter.group(1));
                if (number > values) {
                    return "$0"; // part of a literal or a comment
                }
                indexes.add(number - 1);
                return "?";
            });
            return new Marked(text, List.copyOf(indexes));
        }
    }

    private static Reply read(Statement statement, boolean startsWithRows, boolean isMySql) throws SQLException {
        List<List<@Nullable Object>> rows = new ArrayList<>();
        long count = -1;
        for (boolean hasRows = startsWithRows;
                hasRows || statement.getUpdateCount() >= 0;
                hasRows = statement.getMoreResults()) {
            count = hasRows ? addRows(statement, rows) : statement.getUpdateCount();
        }
        List<Reply.Notice> notices = new ArrayList<>();
        // on MySQL, the warnings would cost a round trip
        for (SQLWarning next = isMySql ? null : statement.getWarnings(); next != null; next = next.getNextWarning()) {
            notices.add(PgDriver.notice(next));
        }
        return new Reply(rows, count, notices);
    }

    /** A text in a binary character set arrives as bytes. */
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
