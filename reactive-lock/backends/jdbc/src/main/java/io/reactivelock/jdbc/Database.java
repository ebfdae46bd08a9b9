package io.reactivelock.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The databases that can hold the locks. */
enum Database {
    POSTGRESQL,
    MYSQL;

    /** Allows the prefixes of wrapping drivers, as in {@code jdbc:aws-wrapper:postgresql:}. */
    private static final Pattern URL = Pattern.compile("jdbc:(?:[\\w-]+:)?(postgresql|mysql|mariadb):");

    static Optional<Database> ofUrl(String url) {
        Matcher matcher = URL.matcher(url);
        return matcher.lookingAt() ? Optional.of(ofProduct(matcher.group(1))) : Optional.empty();
    }

    /**
     * A session that finds the lock table stays where it is, because its pool may select that schema at each checkout.
     */
    boolean findsLocks(Connection session) throws SQLException {
        String sql = this == POSTGRESQL
                ? "SELECT pg_catalog.to_regclass('reactive_lock')"
                : "SHOW TABLES LIKE 'reactive_lock'";
        return query(session, sql) != null;
    }

    /** Gives a session the search path or default database of another. */
    void copySchema(Connection from, Connection to) throws SQLException {
        if (this == POSTGRESQL) {
            query(to, "SELECT pg_catalog.set_config('search_path', ?, false)", query(from, "SHOW search_path"));
        } else if (from.getCatalog() != null) {
            to.setCatalog(from.getCatalog());
        }
    }

    /** Returns the first value, or null if there is none. */
    private static @Nullable String query(Connection connection, String sql, @Nullable String... values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setString(i + 1, values[i]);
            }
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() ? rows.getString(1) : null;
            }
        }
    }

    static Database ofProduct(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "postgresql" -> POSTGRESQL;
            case "mysql", "mariadb" -> MYSQL;
            default ->
                throw new IllegalArgumentException(
                        "the DataSource must be for PostgreSQL, MySQL or MariaDB, but is for " + name);
        };
    }
}
