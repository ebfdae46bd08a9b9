package io.reactivelock.fencing.internal.postgresql;

/**
 * PostgreSQL's rules for comments, quotes and words. A method that finds an end gets the index of the first character,
 * and returns the index behind the last one, or -1 if the text ends first.
 *
 * @see <a href="https://www.postgresql.org/docs/current/sql-syntax-lexical.html">PostgreSQL: Lexical Structure</a>
 */
final class Lexemes {
    private Lexemes() {}

    /** Returns the index of the line's end, which is the end of the text for the last line. */
    static int endOfLine(String sql, int start) {
        int at = start;
        while (at < sql.length() && sql.charAt(at) != '\n' && sql.charAt(at) != '\r') {
            at++;
        }
        return at;
    }

    /** Finds the end of a comment, which can contain other comments. */
    static int endOfComment(String sql, int start) {
        int at = start;
        int nested = 0;
        do {
            if (at >= sql.length()) {
                return -1;
            }
            int step = sql.startsWith("/*", at) ? 1 : sql.startsWith("*/", at) ? -1 : 0;
            nested += step;
            at += step == 0 ? 1 : 2;
        } while (nested > 0);
        return at;
    }

    /** Finds the end of a literal or a quoted name. A doubled quote starts another one, unless backslashes escape. */
    static int endOfQuoted(String sql, int start, boolean backslashesEscape) {
        char quote = sql.charAt(start);
        for (int at = start + 1; at < sql.length(); at++) {
            char next = sql.charAt(at);
            if (backslashesEscape && (next == '\\' || (next == quote && sql.startsWith("'", at + 1)))) {
                at++;
            } else if (next == quote) {
                return at + 1;
            }
        }
        return -1;
    }

    /** Finds the end of a text between two equal marks such as {@code $body$}, or else that of the lone sign's word. */
    static int endOfDollarQuoted(String sql, int start) {
        int at = start + 1;
        while (at < sql.length() && (isStartOfWord(sql.charAt(at)) || (at > start + 1 && isDigit(sql.charAt(at))))) {
            at++;
        }
        if (!sql.startsWith("$", at)) {
            return at;
        }
        String mark = sql.substring(start, at + 1);
        int close = sql.indexOf(mark, at + 1);
        return close < 0 ? -1 : close + mark.length();
    }

    static int endOfWord(String sql, int start) {
        int at = start;
        while (at < sql.length()
                && (isStartOfWord(sql.charAt(at)) || isDigit(sql.charAt(at)) || sql.charAt(at) == '$')) {
            at++;
        }
        return at;
    }

    /** Treats every non-ASCII character as part of a word, even a space, as PostgreSQL does. */
    static boolean isStartOfWord(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c >= 128;
    }

    static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }
}
