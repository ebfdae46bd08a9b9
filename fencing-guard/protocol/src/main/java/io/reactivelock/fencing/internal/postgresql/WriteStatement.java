package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static io.reactivelock.fencing.internal.postgresql.Lexemes.isDigit;
import static io.reactivelock.fencing.internal.postgresql.Lexemes.isStartOfWord;

import java.util.Locale;
import java.util.Set;

/**
 * One INSERT, UPDATE or DELETE, parsed just enough to wrap it in another statement or to add a condition. The parser
 * finds the highest parameter and the WHERE, and verifies that the text is one complete statement without RETURNING.
 *
 * @param sql the statement, without a semicolon or an escaped quote, and with a line feed after each comment
 * @param parameters the highest parameter number, or 0 without parameters
 * @param condition the index after WHERE; the statement's length if it has no WHERE; -1 if no condition can be added
 *     (INSERT, a leading WITH, WHERE CURRENT OF)
 */
record WriteStatement(String sql, int parameters, int condition) {
    private static final Set<String> WRITES = Set.of("INSERT", "UPDATE", "DELETE");
    private static final String UNFINISHED = "sql must close all quotes and comments";
    private static final int MOST_DIGITS = 5;
    private static final Set<String> OTHERS = Set.of("SELECT", "MERGE", "VALUES", "TABLE");
    private static final Set<String> BEFORE_QUERY_NAME = Set.of("WITH", "RECURSIVE", ",");
    private static final Set<String> BEFORE_QUERY = Set.of("AS", "MATERIALIZED");
    private static final Set<String> QUERY_CLAUSES =
            Set.of("SELECT", "TABLE", "UNION", "INTERSECT", "EXCEPT", "ORDER", "LIMIT", "OFFSET", "FETCH", "FOR");

    /**
     * @throws IllegalArgumentException if the SQL is not a single INSERT, UPDATE or DELETE without RETURNING
     */
    static WriteStatement parse(String sql) {
        return new Scanner(sql).scan();
    }

    /**
     * A single-pass scanner that follows PostgreSQL's lexical rules. It ignores quotes and comments, and looks only for
     * parameters inside parentheses. It rejects text that the server might read differently, because such text could
     * swallow the appended fence check.
     *
     * @see <a href="https://www.postgresql.org/docs/current/sql-syntax-lexical.html">PostgreSQL: Lexical Structure</a>
     */
    private static final class Scanner {
        private final String sql;
        private final char[] text;
        private int at;
        private int depth;
        private int parameters;
        private int end = -1;
        private int where = -1;
        private boolean ofCursor;
        private String first = "";
        private String verb = "";

        /** The last two tokens: a keyword or name in upper case, or else the token's first character. */
        private String previous = "";

        private String beforePrevious = "";

        Scanner(String sql) {
            this.sql = sql;
            this.text = sql.toCharArray();
        }

        WriteStatement scan() {
            while (at < sql.length()) {
                char c = sql.charAt(at);
                if (c == '-' && sql.startsWith("--", at)) {
                    skipLine();
                } else if (c == '/' && sql.startsWith("/*", at)) {
                    at = found(Lexemes.endOfComment(sql, at));
                } else if (isSpace(c)) {
                    at++;
                } else {
                    require(end < 0, "sql must be a single statement");
                    String token = isStartOfWord(c) ? word() : sign(c);
                    require(!makesConditionAQuery(token), "sql must have a condition after WHERE, and no query");
                    beforePrevious = previous;
                    previous = token;
                }
            }
            require(depth == 0, "sql must close all parentheses");
            if (!WRITES.contains(verb)) {
                throw new IllegalArgumentException("sql must be an INSERT, UPDATE or DELETE, but was: " + excerpt(sql)
                        + "; use write() for other statements");
            }
            String statement = new String(text, 0, end < 0 ? text.length : end);
            if (!first.equals(verb) || verb.equals("INSERT") || ofCursor) {
                return new WriteStatement(statement, parameters, -1);
            }
            return new WriteStatement(statement, parameters, where < 0 ? statement.length() : where);
        }

        /** Finds text that the server rejects as it is, but would run as a sub-select inside the fence's parentheses. */
        private boolean makesConditionAQuery(String token) {
            if (token.equals("(")) {
                return beforePrevious.equals("WHERE") && previous.equals("VALUES");
            }
            return depth == 0
                    && where >= 0
                    && !verb.equals("INSERT")
                    && (token.equals("WITH")
                            ? previous.equals("WHERE")
                            : QUERY_CLAUSES.contains(token) && !previous.equals("COLLATION"));
        }

        private String sign(char c) {
            switch (c) {
                case '\'' -> skipLiteral();
                case '"' -> at = found(Lexemes.endOfQuoted(sql, at, false));
                case '$' -> dollar();
                case ';' -> end = at++;
                case '(' -> {
                    depth++;
                    at++;
                }
                case ')' -> {
                    depth--;
                    at++;
                    require(depth >= 0, "sql must not have an unmatched closing parenthesis");
                }
                case 0 -> require(false, "sql must not contain NUL characters");
                default -> {
                    at++;
                    // the dot of a number qualifies no name
                    while (isDigit(c) && at < text.length && (isDigit(text[at]) || text[at] == '.')) {
                        at++;
                    }
                }
            }
            return String.valueOf(c);
        }

        private String word() {
            int start = at;
            at = Lexemes.endOfWord(sql, at);
            String word = sql.substring(start, at).toUpperCase(Locale.ROOT);
            if (word.equals("E") && at < sql.length() && sql.charAt(at) == '\'') {
                skipEscaped();
            } else if (previous.equals(".") || (verb.isEmpty() && BEFORE_QUERY_NAME.contains(previous))) {
                // a name, even if it is spelled like a keyword
                return word.equals("RECURSIVE") ? word : "\"";
            } else if (depth == 0) {
                keyword(word);
            } else if (verb.isEmpty() && previous.equals("(") && BEFORE_QUERY.contains(beforePrevious)) {
                require(!WRITES.contains(word) && !word.equals("MERGE"), "sql must not have a WITH that writes");
            }
            return word;
        }

        private void keyword(String word) {
            first = first.isEmpty() ? word : first;
            ofCursor |= previous.equals("CURRENT") && word.equals("OF");
            if (word.equals("WHERE") && where < 0) {
                // WHERE is reserved, so the first one outside parentheses belongs to the statement itself
                where = at;
            } else if (verb.isEmpty() && (WRITES.contains(word) || OTHERS.contains(word))) {
                verb = word;
            } else if (word.equals("RETURNING")) {
                throw new IllegalArgumentException("sql must not have RETURNING, but was: " + excerpt(sql)
                        + "; use write() for statements that return rows");
            }
        }

        private void dollar() {
            int start = at++;
            while (at < sql.length() && isDigit(sql.charAt(at))) {
                at++;
            }
            if (at > start + 1) {
                require(at - start <= MOST_DIGITS + 1, "sql must use parameters from $1 to $65535");
                parameters = Math.max(parameters, Integer.parseInt(sql, start + 1, at, 10));
                return;
            }
            at = found(Lexemes.endOfDollarQuoted(sql, start));
        }

        /**
         * Rejects a backslash before a quote. Its meaning depends on the session, and on whether the literal continues
         * an E'...'.
         */
        private void skipLiteral() {
            int quote = sql.indexOf('\'', at + 1);
            int backslashes = quote - 1;
            while (backslashes > at && sql.charAt(backslashes) == '\\') {
                backslashes--;
            }
            require(
                    quote < 0 || (quote - backslashes) % 2 == 1,
                    "sql must not have a backslash before a quote outside E'...'");
            at = found(quote) + 1;
        }

        /** Doubles each escaped quote, because some drivers know no backslash when they scan for parameters. */
        private void skipEscaped() {
            int close = found(Lexemes.endOfQuoted(sql, at, true));
            for (; at < close; at += sql.charAt(at) == '\\' ? 2 : 1) {
                if (sql.startsWith("\\'", at)) {
                    text[at] = '\'';
                }
            }
        }

        /**
         * Ends the comment with a line feed, because some drivers accept no other line end when they scan for
         * parameters.
         */
        private void skipLine() {
            at = Lexemes.endOfLine(sql, at);
            if (at < sql.length()) {
                text[at] = '\n';
            }
        }

        private int found(int index) {
            require(index >= 0, UNFINISHED);
            return index;
        }

        private void require(boolean condition, String rule) {
            if (!condition) {
                throw new IllegalArgumentException(rule + ", but was: " + excerpt(sql));
            }
        }

        private static boolean isSpace(char c) {
            return c == ' ' || (c >= '\t' && c <= '\r');
        }
    }
}
