package io.reactivelock.fencing.internal.text;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The reading of an application's SQL that is the same in each dialect. Most methods take <em>code</em>: a text in which
 * the dialect has blanked each comment and each quoted text, without moving any other character.
 */
public final class StatementText {

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;

    /**
     * Finds the first word behind spaces and comments. MySQL executes some comments and PostgreSQL nests them, so the
     * pattern finds no word behind such a comment, instead of a wrong one.
     */
    private static final Pattern VERB = Pattern.compile(
            "(?:[\\s(]++|--[^\\n\\r]*+|/\\*(?!M?!)(?:[^*/]++|\\*(?!/)|/(?!\\*))*+\\*/)*+([a-z]++)", FLAGS);

    private static final Pattern CHANGE =
            Pattern.compile("\\b(?:insert|update|delete|merge|into)\\b(?<!for update)", FLAGS);
    private static final Pattern ROW_LOCK = Pattern.compile("\\b(?:update|share)\\b", FLAGS);
    /**
     * A parenthesis after anything but a keyword, an operator or a well-known function. The release of a session's lock
     * is among those, because a stale holder would otherwise leave that lock on a pooled connection.
     */
    private static final Pattern CALL = Pattern.compile(
            "(?:\\.\\s*+\\w*+|(?<![\\w$])(?!(?:select|from|join|on|where|and|or|not|in|exists|any|all|as|by|over|using"
                    + "|having|union|values|when|then|else|count|sum|min|max|avg|coalesce|lower|upper|cast|now|row_count|found_rows|last_insert_id"
                    + "|current_schema|current_database|current_setting|database|version"
                    + "|pg_advisory_unlock|pg_advisory_unlock_shared)\\s*+\\()"
                    + "[\\w$\\P{ASCII}]++)\\s*+\\(",
            FLAGS);

    private static final Pattern LAST_COMMIT = Pattern.compile(";\\s*+commit[\\s;]*+$", FLAGS);
    private static final Pattern TO_SAVEPOINT = Pattern.compile("\\s++(?:(?:work|transaction)\\s++)?to\\b", FLAGS);

    private static final String GUARD_PREFIX = "fencing_guard";

    /** The place before the name of one of the guard's tables or routines. */
    private static final Pattern GUARD_NAME = Pattern.compile(
            "(?<=\\b(?:FROM|UPDATE|INTO|ONLY) )(?=fencing_guard(?:_operation)?\\b)|(?<![\\w.@])(?=fencing_guard3?_\\w++\\()");

    private StatementText() {}

    /** Returns the first word of a text in lower case, or an empty text if there is none. */
    public static String verb(String sql) {
        Matcher start = VERB.matcher(sql);
        return start.lookingAt() ? start.group(1).toLowerCase(Locale.ROOT) : "";
    }

    /** Tells whether the text behind the first word starts with a pattern. */
    public static boolean continuesWith(String sql, Pattern rest) {
        Matcher start = VERB.matcher(sql);
        return start.lookingAt()
                && rest.matcher(sql).region(start.end(), sql.length()).lookingAt();
    }

    /** Tells whether a text plainly commits or rolls back. */
    public static boolean endsTransaction(String sql) {
        return switch (verb(sql)) {
            case "" -> false;
            case "commit", "end", "abort" -> true;
            case "rollback" -> !isToSavepoint(sql);
            default -> LAST_COMMIT.matcher(sql).find();
        };
    }

    public static boolean isToSavepoint(String rollback) {
        return continuesWith(rollback, TO_SAVEPOINT);
    }

    /** Returns the code for a quoted text: a name, because a quoted name can be that of a function. */
    public static String blankQuoted(int length) {
        return " q" + " ".repeat(length - 2);
    }

    /** Returns the statements of some code, without the empty ones. */
    public static List<String> statements(String code) {
        return Stream.of(code.split(";", -1)).filter(one -> !one.isBlank()).toList();
    }

    /** Returns the kind of the code of a query, which counts as a write unless it is plainly a read. */
    public static StatementKind ofQuery(String code) {
        if (CHANGE.matcher(code).find()) {
            return StatementKind.WRITE;
        }
        return ROW_LOCK.matcher(code).find() || CALL.matcher(code).find() ? StatementKind.QUERY : StatementKind.READ;
    }

    /** Puts a schema before each of the guard's names. A user's literal stays as it is, because the code lacks it. */
    public static String qualified(String sql, String code, String schema) {
        int at = code.indexOf(GUARD_PREFIX);
        if (at < 0) {
            return sql;
        }
        StringBuilder qualified = new StringBuilder(sql.length() + 2 * schema.length());
        Matcher name = GUARD_NAME.matcher(code).useTransparentBounds(true);
        int copied = 0;
        // A search with the pattern would look behind each character of the text.
        for (; at >= 0; at = code.indexOf(GUARD_PREFIX, at + 1)) {
            if (name.region(at, code.length()).lookingAt()) {
                qualified.append(sql, copied, at).append(schema).append('.');
                copied = at;
            }
        }
        return qualified.append(sql, copied, sql.length()).toString();
    }
}
