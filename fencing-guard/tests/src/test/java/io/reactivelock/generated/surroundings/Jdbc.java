package io.reactivelock.generated.surroundings;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** Plain JDBC with unchecked errors. */
final class Jdbc {
    private Jdbc() {}

    /** Runs a statement, and returns the first column of its rows. */
    static List<String> run(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            List<String> values = new ArrayList<>();
            if (statement.execute(sql)) {
                try (ResultSet rows = statement.getResultSet()) {
                    while (rows.next()) {
                        values.add(String.valueOf(rows.getString(1)));
                    }
                }
            }
            return values;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs statements in auto-commit on a new connection, and returns the values of the last one. */
    static List<String> runAt(String url, List<String> statements) {
        try (Connection connection = DriverManager.getConnection(url)) {
            List<String> values = List.of();
            for (String sql : statements) {
                values = run(connection, sql);
            }
            return values;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
