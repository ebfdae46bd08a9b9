package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A parsed INSERT, REPLACE, UPDATE or DELETE from the guard's {@code update}. {@link MySqlUpdateRunner} caches it by
 * SQL string, and uses it to add the token check to the WHERE clause, so that the write usually needs only one round
 * trip.
 *
 * <p>The meaning of backslashes, comments and named parameters depends on the server, its {@code sql_mode} and the
 * driver. This class does not guess. It only adds a condition to a <em>plain</em> statement: an UPDATE or DELETE of one
 * table that has none of these, and no other doubtful syntax, such as IGNORE. All other statements must run unchanged,
 * in a guarded transaction. Immutable.
 */
final class MySqlWrite {
    private static final Pattern START = Pattern.compile(
            "(?:\\s++|/\\*(?!M?!).*?\\*/|(?:#|--\\s)[^\\n]*+)*+(?:INSERT|REPLACE|UPDATE|DELETE|WITH)\\b",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    /** A named parameter, a number that runs into a word ({@code 1.5WHERE}), an open qualifier, or not ASCII. */
    private static final Pattern AMBIGUOUS = Pattern.compile("\\?.+|[0-9.]++.+|.*\\.|.*\\P{ASCII}.*", Pattern.DOTALL);

    private static final Set<String> AFTER_CONDITION = Set.of("ORDER", "LIMIT");
    private static final Set<String> AFTER_TABLE = Set.of("SET", "WHERE", "ORDER", "LIMIT");
    private static final Set<String> NOT_ONE_TABLE =
            Set.of(",", "(", "JOIN", "STRAIGHT_JOIN", "USING", "IGNORE", "FOR");

    /** The server rejects these words after WHERE, but would run them as a subquery inside the added parentheses. */
    private static final Set<String> QUERY =
            Set.of("SELECT", "WITH", "VALUES", "TABLE", "UNION", "INTERSECT", "EXCEPT", "FOR", "LOCK");

    /** The token check. It is compact, because it is parsed for each write. Its columns shadow those of the user. */
    private static final String IS_CURRENT =
            "(SELECT token=? AND holder=UNHEX(?) FROM fencing_guard WHERE resource=UNHEX(?) FOR UPDATE NOWAIT)";

    private final String sql;
    /** The lexical tokens, or none if the SQL is ambiguous or malformed. */
    private final List<Token> tokens;

    /** The index of the first WHERE outside parentheses, or the number of tokens if there is none. */
    private final int where;

    /** The index of the first ORDER or LIMIT outside parentheses, or the number of tokens if there is none. */
    private final int tail;

    private final int parameters;
    private final int parametersBeforeCondition;
    private final boolean isPlain;
    private final @Nullable String fenced;

    /** A word, quoted string or symbol in upper case, with its position and its depth in parentheses. */
    private record Token(String text, int start, int end, int depth) {}

    private MySqlWrite(String sql, List<Token> tokens) {
        this.sql = sql;
        this.tokens = tokens;
        this.where = find(Set.of("WHERE"));
        this.tail = find(AFTER_CONDITION);
        this.parameters = parametersBefore(tokens.size());
        this.parametersBeforeCondition = parametersBefore(tail);
        this.isPlain = writesOneTable() && find(QUERY) == tokens.size() && (where == tokens.size() || where < tail - 1);
        this.fenced = isPlain ? withCheck() : null;
    }

    /**
     * Reads a statement. One that starts with WITH is assumed to be a write.
     *
     * @throws IllegalArgumentException if the SQL is not one write, or has RETURNING; in SQL that cannot be tokenised,
     *     RETURNING and further writes go undetected
     */
    static MySqlWrite parse(String sql) {
        if (!START.matcher(Objects.requireNonNull(sql, "sql")).lookingAt()) {
            throw rejected("must be an INSERT, REPLACE, UPDATE or DELETE", sql);
        }
        MySqlWrite write = new MySqlWrite(sql, tokens(sql));
        if (write.find(Set.of(";", "RETURNING")) < write.tokens.size()
                || (write.tokens.isEmpty() && mayEndTransaction(sql))) {
            throw rejected("must be one statement without RETURNING", sql);
        }
        return write;
    }

    /**
     * Tells whether SQL that could not be tokenised has a further statement that is not a write, such as COMMIT. Some
     * drivers send several statements at once.
     */
    private static boolean mayEndTransaction(String sql) {
        return sql.indexOf(';') >= 0
                && MySqlStatementParser.readings(sql).stream()
                        .flatMap(code -> Stream.of(code.split(";", -1)).skip(1))
                        .anyMatch(
                                next -> !next.isBlank() && !START.matcher(next).lookingAt());
    }

    String sql() {
        return sql;
    }

    /** Tells whether a condition can be added. */
    boolean isPlain() {
        return isPlain;
    }

    /** Returns the number of parameters of a plain statement. */
    int parameters() {
        return parameters;
    }

    /** Returns how many of the user's parameters precede those of the token check. */
    int parametersBeforeCondition() {
        return parametersBeforeCondition;
    }

    /** Returns the plain statement with the check of {@link MySqlFenceSql#update}. */
    String fenced() {
        return Objects.requireNonNull(fenced, "the statement is not plain");
    }

    /** Adds the token check after the user's own condition. */
    private String withCheck() {
        int end = tokens.get(tail - 1).end();
        String rest = sql.substring(end, tokens.getLast().end());
        if (where == tokens.size()) {
            return sql.substring(0, end) + " WHERE " + IS_CURRENT + " " + rest;
        }
        int start = tokens.get(where).end();
        return sql.substring(0, start) + " (" + sql.substring(start, end) + ") AND " + IS_CURRENT + " " + rest;
    }

    private boolean writesOneTable() {
        if (tokens.size() < 3) {
            return false;
        }
        String verb = tokens.get(0).text();
        return (verb.equals("UPDATE")
                        || (verb.equals("DELETE") && tokens.get(1).text().equals("FROM")))
                && find(NOT_ONE_TABLE) >= find(AFTER_TABLE);
    }

    /** Returns the index of the first of the words outside parentheses, or the number of tokens. */
    private int find(Set<String> words) {
        int index = 0;
        while (index < tokens.size()
                && !(tokens.get(index).depth() == 0
                        && words.contains(tokens.get(index).text()))) {
            index++;
        }
        return index;
    }

    private int parametersBefore(int end) {
        return (int) tokens.subList(0, end).stream()
                .filter(token -> token.text().equals("?"))
                .count();
    }

    /** Returns the tokens without a final semicolon, or none if the SQL may be ambiguous or is unbalanced. */
    private static List<Token> tokens(String sql) {
        List<Token> tokens = new ArrayList<>();
        int depth = 0;
        for (int start = 0, end; start < sql.length(); start = end) {
            end = endOfToken(sql, start);
            char first = sql.charAt(start);
            depth -= first == ')' ? 1 : 0;
            if (end < 0 || depth < 0) {
                return List.of();
            }
            if (first > ' ') {
                tokens.add(new Token(sql.substring(start, end).toUpperCase(Locale.ROOT), start, end, depth));
            }
            depth += first == '(' ? 1 : 0;
        }
        if (tokens.getLast().text().equals(";")) {
            tokens.removeLast();
        }
        return depth == 0 ? tokens : List.of();
    }

    /** Returns the index after a token, or -1 if servers, modes or drivers may read it differently. */
    private static int endOfToken(String sql, int start) {
        char first = sql.charAt(start);
        if (first == '\'' || first == '"' || first == '`') {
            int close = sql.indexOf(first, start + 1);
            return close < 0 || sql.substring(start, close).indexOf('\\') >= 0 ? -1 : close + 1;
        }
        if ("\\#:[{".indexOf(first) >= 0
                || (first < ' ' && (first < '\t' || first > '\r'))
                || sql.startsWith("--", start)
                || sql.startsWith("/*", start)
                || sql.startsWith("//", start)) {
            return -1;
        }
        int end = start + 1;
        while ((isInWord(first) || first == '?' || first == '@') && end < sql.length() && isInWord(sql.charAt(end))) {
            end++;
        }
        boolean isQualified = sql.startsWith("`", end) || sql.startsWith("`.", start - 1);
        return !isQualified && AMBIGUOUS.matcher(sql).region(start, end).matches() ? -1 : end;
    }

    /** Tells whether a character continues a word. The dot does, so that {@code t.limit} is not a keyword. */
    private static boolean isInWord(char c) {
        return Character.isLetterOrDigit(c) || c > 127 || "_$.".indexOf(c) >= 0;
    }

    private static IllegalArgumentException rejected(String rule, String sql) {
        return new IllegalArgumentException("sql " + rule + ", but was: " + excerpt(sql));
    }
}
