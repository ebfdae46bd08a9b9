package io.reactivelock.fencing.internal;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The reading of an application's SQL that is the same in each dialect. */
public final class StatementText {

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;

    /** Stops at a comment that a server could execute or nest. */
    private static final Pattern VERB = Pattern.compile(
            "(?:[\\s(]++|--[^\\n\\r]*+|/\\*(?!M?!)(?:[^*/]++|\\*(?!/)|/(?!\\*))*+\\*/)*+([a-z]++)", FLAGS);

    private static final Pattern SEVERAL = Pattern.compile(";[\\s;]*+[^\\s;]");

    private static final Pattern CHANGE =
            Pattern.compile("\\b(?:insert|update|delete|merge|into)\\b(?<!for update)", FLAGS);

    private static final Pattern ROW_LOCK = Pattern.compile("\\b(?:update|share)\\b", FLAGS);

    /** A parenthesis after anything but a keyword, an operator or a well-known function. */
    private static final Pattern CALL = Pattern.compile(
            "(?:[.\"`]\\w*+|\\*/|(?<![\\w$])(?!(?:select|from|join|on|where|and|or|not|in|exists|any|all|as|by|over|using"
                    + "|having|union|values|when|then|else|count|sum|min|max|avg|coalesce|lower|upper|cast|now)\\s*+\\()"
                    + "[\\w$\\P{ASCII}]++)\\s*+\\(",
            FLAGS);

    private static final Pattern LAST_COMMIT = Pattern.compile(";\\s*+commit[\\s;]*+$", FLAGS);

    private static final Pattern TO_SAVEPOINT = Pattern.compile("\\s++(?:(?:work|transaction)\\s++)?to\\b", FLAGS);

    private StatementText() {}

    /** Returns the first word in lower case, or an empty text if there is none. */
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

    public static boolean hasSeveralStatements(String sql) {
        return SEVERAL.matcher(sql).find();
    }

    public static boolean callsFunction(String sql) {
        return CALL.matcher(sql).find();
    }

    /** Tells whether a text plainly commits or rolls back. */
    public static boolean endsTransaction(String sql) {
        return switch (verb(sql)) {
            case "" -> false;
            case "commit", "end", "abort" -> true;
            case "rollback" -> !continuesWith(sql, TO_SAVEPOINT);
            default -> LAST_COMMIT.matcher(sql).find();
        };
    }

    /**
     * Returns the kind of a single statement.
     *
     * @param ofOtherVerbs the kind of a statement whose verb only the dialect knows
     */
    public static StatementKind kindOf(String sql, StatementKind ofOtherVerbs) {
        return switch (verb(sql)) {
            case "show", "describe", "desc", "use", "listen", "unlisten", "savepoint", "release", "rollback", "set" ->
                StatementKind.READ;
            case "begin", "start", "commit", "end" -> StatementKind.CONTROL;
            case "select", "with", "values", "table", "explain" -> ofQuery(sql);
            case "insert", "update", "delete", "replace", "merge" -> StatementKind.WRITE;
            default -> ofOtherVerbs;
        };
    }

    private static StatementKind ofQuery(String sql) {
        if (CHANGE.matcher(sql).find()) {
            return StatementKind.WRITE;
        }
        return ROW_LOCK.matcher(sql).find() || callsFunction(sql) ? StatementKind.QUERY : StatementKind.READ;
    }
}
