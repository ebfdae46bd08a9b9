package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.session.Sql;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parsed name of a user's table, as passed to {@code enforce} or {@code lift}. It quotes the name for SQL, and
 * builds catalogue queries for it. Immutable.
 *
 * @param database the unquoted database, or empty for that of the session
 * @param name the unquoted table
 */
record MySqlTable(String database, String name) {
    private static final String PART = "([\\w$\\u0080-\\uffff]++|`(?:[^`\\x00]|``)++`)";
    private static final Pattern QUALIFIED = Pattern.compile("(?:" + PART + "\\.)?" + PART);

    /** Parses a name as in SQL: {@code stock}, {@code shop.stock}, or with backticks. */
    static MySqlTable parse(String table) {
        FenceLimits.requireName("table", table);
        Matcher parts = QUALIFIED.matcher(table);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "table must be a name such as stock, shop.stock or `my stock`, but was " + excerpt(table));
        }
        return new MySqlTable(parts.group(1) == null ? "" : unquoted(parts.group(1)), unquoted(parts.group(2)));
    }

    /** Quotes the name of a column or another object. */
    static String quoted(String name) {
        return '`' + name.replace("`", "``") + '`';
    }

    private static String unquoted(String part) {
        return part.startsWith("`") ? part.substring(1, part.length() - 1).replace("``", "`") : part;
    }

    /** Returns the quoted name for a statement. */
    String sql() {
        return inSameDatabase(name);
    }

    /** Returns the call that replies with one row for each column, if the table uses InnoDB. */
    Sql columns() {
        String sql = "SELECT CONVERT(COLUMN_NAME USING utf8mb4) FROM information_schema.COLUMNS WHERE "
                + isNamed("TABLE_SCHEMA", "TABLE_NAME")
                + " AND EXISTS (SELECT 1 FROM information_schema.TABLES AS t WHERE "
                + isNamed("t.TABLE_SCHEMA", "t.TABLE_NAME")
                + " AND t.ENGINE = 'InnoDB') ORDER BY ORDINAL_POSITION";
        return new Sql(sql, List.of(database, name, database, name), false);
    }

    /**
     * Throws if the reply of {@link #columns} is empty: the table is missing, is hidden from this user, or does not use
     * InnoDB. Other engines would keep the rows of a rejected write.
     */
    void requireInnoDb(String description, List<String> columns) {
        if (columns.isEmpty()) {
            String message =
                    "the table is missing, or does not use InnoDB; check its name and this user's privileges on"
                            + " it, or run ALTER TABLE ... ENGINE = InnoDB";
            throw MySqlErrors.permanent(description, message, null);
        }
    }

    /** Returns the quoted name of an object in the table's database. */
    String inSameDatabase(String object) {
        return database.isEmpty() ? quoted(object) : quoted(database) + "." + quoted(object);
    }

    /** Returns a condition with two parameters: the database and the name. */
    static String isNamed(String databaseColumn, String nameColumn) {
        return isDatabase(databaseColumn) + " AND " + nameColumn + " = ?";
    }

    /** Returns a condition with one parameter: the database, or an empty string for that of the session. */
    static String isDatabase(String column) {
        return column + " = COALESCE(NULLIF(?, ''), DATABASE())";
    }
}
