package io.reactivelock.fencing.internal;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The effect that an application's statement can have. A statement counts as a write unless it is plainly a read. */
public enum StatementKind {
    /** Writes nothing. */
    READ,
    /** Begins or commits a transaction, and writes nothing itself. */
    CONTROL,
    /** A query that locks rows, or calls a function that may write. */
    QUERY,
    WRITE,
    /** A write that may commit the transaction, so the check must precede it. */
    COMMITTING,
    /** Maintenance that PostgreSQL refuses inside a transaction. */
    OUTSIDE;

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;

    /** Stops at a comment that MySQL executes, or that PostgreSQL could nest. */
    private static final Pattern VERB = Pattern.compile(
            "(?:[\\s(]++|--[^\\n\\r]*+|/\\*(?!M?!)(?:[^*/]++|\\*(?!/)|/(?!\\*))*+\\*/)*+([a-z]++)", FLAGS);

    private static final Pattern SEVERAL = Pattern.compile(";[\\s;]*+[^\\s;]");
    private static final Pattern COMMIT = Pattern.compile("\\bcommit\\b|;\\s*+end\\b", FLAGS);
    private static final Pattern CHANGE =
            Pattern.compile("\\b(?:insert|update|delete|merge|into)\\b(?<!for update)", FLAGS);
    private static final Pattern ROW_LOCK = Pattern.compile("\\b(?:update|share)\\b", FLAGS);

    /** A parenthesis after anything but a keyword, an operator or a well-known function. */
    private static final Pattern CALL = Pattern.compile(
            "(?:[.\"`]\\w*+|\\*/|(?<![\\w$])(?!(?:select|from|join|on|where|and|or|not|in|exists|any|all|as|by|over|using"
                    + "|having|union|values|when|then|else|count|sum|min|max|avg|coalesce|lower|upper|cast|now)\\s*+\\()"
                    + "[\\w$\\P{ASCII}]++)\\s*+\\(",
            FLAGS);

    private static final Pattern NOT_IN_TRANSACTION = Pattern.compile(
            "\\s*+(?:vacuum|cluster|reindex|(?:create|drop|alter)\\s++(?:database|tablespace|subscription|system)"
                    + "|(?:create|drop|alter)\\b[^;]*?\\bconcurrently)\\b",
            FLAGS);

    private static final Pattern LAST_COMMIT = Pattern.compile(";\\s*+commit[\\s;]*+$", FLAGS);
    private static final Pattern TO_SAVEPOINT = Pattern.compile("\\s++(?:(?:work|transaction)\\s++)?to\\b", FLAGS);
    private static final Pattern KEEPS_TRANSACTION =
            Pattern.compile("\\s++(?:not\\s++atomic|prepare|(?:or\\s++replace\\s++)?temporary)\\b", FLAGS);

    /** Tells whether a text plainly ends the open transaction. MySQL also commits before DDL and a new begin. */
    static boolean endsTransaction(String sql, boolean isMySql) {
        Matcher start = VERB.matcher(sql);
        if (!start.lookingAt()) {
            return false;
        }
        return switch (start.group(1).toLowerCase(Locale.ROOT)) {
            case "commit", "end", "abort" -> true;
            case "rollback" ->
                !TO_SAVEPOINT.matcher(sql).region(start.end(), sql.length()).lookingAt();
            default -> LAST_COMMIT.matcher(sql).find() || (isMySql && commitsImplicitly(sql, start));
        };
    }

    private static boolean commitsImplicitly(String sql, Matcher verb) {
        return switch (verb.group(1).toLowerCase(Locale.ROOT)) {
            case "begin", "start", "create", "alter", "drop", "rename", "truncate", "lock" ->
                !KEEPS_TRANSACTION.matcher(sql).region(verb.end(), sql.length()).lookingAt();
            default -> false;
        };
    }

    public static StatementKind of(String sql, boolean isMySql) {
        if (SEVERAL.matcher(sql).find()) {
            return isMySql || COMMIT.matcher(sql).find() ? COMMITTING : WRITE;
        }
        Matcher start = VERB.matcher(sql);
        return switch (start.lookingAt() ? start.group(1).toLowerCase(Locale.ROOT) : "") {
            case "show", "describe", "desc", "use", "listen", "unlisten", "savepoint", "release", "rollback" -> READ;
            case "begin", "start", "commit", "end" -> CONTROL;
            case "set" -> ofSetting(sql.toLowerCase(Locale.ROOT), isMySql);
            case "select", "with", "values", "table", "explain" -> ofQuery(sql);
            case "insert", "update", "delete", "replace", "merge" -> WRITE;
            default -> {
                if (isMySql) {
                    yield COMMITTING; // DDL commits, and a procedure can
                }
                yield NOT_IN_TRANSACTION.matcher(sql).lookingAt() ? OUTSIDE : WRITE;
            }
        };
    }

    /** MariaDB's {@code SET STATEMENT} runs another statement, and a value can come from a function. */
    private static StatementKind ofSetting(String sql, boolean isMySql) {
        if (isMySql && sql.contains("autocommit")) {
            return CONTROL;
        }
        return isMySql && (sql.contains("statement") || CALL.matcher(sql).find()) ? COMMITTING : READ;
    }

    private static StatementKind ofQuery(String sql) {
        if (CHANGE.matcher(sql).find()) {
            return WRITE;
        }
        return ROW_LOCK.matcher(sql).find() || CALL.matcher(sql).find() ? QUERY : READ;
    }

    /** Returns the kind of a batch that has statements of both kinds. */
    public StatementKind and(StatementKind other) {
        StatementKind higher = compareTo(other) > 0 ? this : other;
        return this == CONTROL || other == CONTROL || higher == OUTSIDE ? COMMITTING : higher;
    }
}
