package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.internal.text.StatementKind.BEGIN;
import static io.reactivelock.fencing.internal.text.StatementKind.COMMIT;
import static io.reactivelock.fencing.internal.text.StatementKind.PROCEDURE;
import static io.reactivelock.fencing.internal.text.StatementKind.ROLLBACK;
import static io.reactivelock.fencing.internal.text.StatementKind.SETTING;
import static io.reactivelock.fencing.internal.text.StatementKind.UNCHECKABLE;

import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Classifies an application's SQL string for MySQL and MariaDB, so that a fenced connection knows which check it needs.
 * {@link MySqlDialect} calls it from any thread. An unrecognised statement counts as a procedure, which gets the
 * strictest check, because many statements commit implicitly.
 *
 * <p>Backslashes and executable comments depend on the server's {@code sql_mode} and version. A <em>reading</em> is the
 * SQL under one such interpretation, with quoted strings and comments blanked out.
 */
final class MySqlStatementParser {

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;

    /** Match quoted strings and comments, with one pattern for each reading. */
    private static final List<Pattern> READINGS = Stream.of("", "'", "'\"")
            .flatMap(escaping -> Stream.of("", "(?!M?!)").map(skipped -> reading(escaping, skipped)))
            .toList();

    private static final Pattern MALFORMED = Pattern.compile("['\"`]|\\\\(?!N)");
    private static final Pattern EXECUTABLE_MARK = Pattern.compile("/\\*M?!\\d*+|\\*/");

    private static final Pattern KEEPS_TRANSACTION =
            Pattern.compile("\\s++(?:not\\s++atomic|prepare|(?:or\\s++replace\\s++)?temporary)\\b", FLAGS);
    private static final Pattern PLAIN_BEGIN = Pattern.compile("\\s*+(?:work\\s*+)?$|\\s++transaction\\b", FLAGS);
    private static final Pattern PLAIN_END =
            Pattern.compile("(?:\\s++work)?(?:\\s++and\\s++no\\s++chain)?(?:\\s++no\\s++release)?\\s*+$", FLAGS);
    private static final Pattern CHAIN = Pattern.compile("(?:\\s++work)?\\s++and\\s++chain\\b", FLAGS);
    private static final Pattern WITH_LOCK = Pattern.compile(".*\\b(?:read\\s++lock|for\\s++export)\\b", FLAGS);
    private static final Pattern STARTS = Pattern.compile("\\s++(?:start|begin)\\b", FLAGS);
    private static final Pattern TABLES = Pattern.compile("\\s++tables?\\b", FLAGS);

    private static final String AUTO_COMMIT =
            "(?:(?:session|local)\\s++|@@(?:session\\.|local\\.)?)?autocommit\\s*+:?=\\s*+";
    private static final Pattern TURNS_ON = Pattern.compile("\\s++" + AUTO_COMMIT + "(?:1|on|true)\\s*+$", FLAGS);
    private static final Pattern TURNS_OFF = Pattern.compile("\\s++" + AUTO_COMMIT + "(?:0|off|false)\\s*+$", FLAGS);
    private static final Pattern SETS_AUTO_COMMIT = Pattern.compile("(?:.*,)?\\s*+" + AUTO_COMMIT, FLAGS);

    /** Matches a SET of the next transaction's isolation level or access mode. */
    private static final Pattern SETS_MODE = Pattern.compile("\\s++(?:transaction\\b|@@(?:transaction|tx)_)", FLAGS);

    /**
     * Matches a change of the isolation level. Group 1 is present if it spells out a level other than REPEATABLE READ.
     */
    private static final Pattern SETS_LEVEL =
            Pattern.compile("isolation(?:\\s++level\\s++|\\s*+:?=\\s*+['\"]?)(read|serializable)?", FLAGS);

    /** Matches a SET that can commit: MariaDB's {@code SET STATEMENT}, or a change to an account. */
    private static final Pattern SETS_MORE = Pattern.compile("\\s++(?:statement|password|default\\s++role)\\b", FLAGS);

    /** Matches a SET that may contain a function call or a subquery. */
    private static final Pattern COMPUTES = Pattern.compile(".*\\(", FLAGS);

    /** Matches the functions whose value comes from the session's previous statement. */
    private static final Pattern COUNT = Pattern.compile("(?<![\\w.$])(row_count|found_rows)\\s*+\\(\\s*+\\)", FLAGS);

    /** Matches a call of {@code RELEASE_LOCK}, which writes nothing, so a stale holder may send it. */
    private static final Pattern RELEASE_LOCK = Pattern.compile("(?<![\\w$\\P{ASCII}])release_lock\\s*+\\(", FLAGS);

    private MySqlStatementParser() {}

    /**
     * Adds an SQL string to the earlier ones of its batch. If its readings disagree, it counts as one procedure, or as
     * uncheckable if any reading is uncheckable or sets {@code autocommit}.
     */
    static UserStatement read(UserStatement earlier, String sql) {
        List<String> readings = readings(sql);
        List<List<StatementKind>> kinds =
                readings.stream().map(MySqlStatementParser::kindsOf).distinct().toList();
        boolean isCheckable =
                kinds.stream().flatMap(List::stream).noneMatch(kind -> kind == UNCHECKABLE || isSwitch(kind));
        UserStatement all =
                kinds.size() == 1 ? earlier.then(kinds.get(0)) : earlier.then(isCheckable ? PROCEDURE : UNCHECKABLE);
        Matcher level = SETS_LEVEL.matcher(sql);
        if (all.has(StatementKind.MODE) && level.find()) {
            all = all.settingLevel(level.group(1) == null);
        }
        return COUNT.matcher(readings.get(0)).find() ? all.askingForCounts() : all;
    }

    private static boolean isSwitch(StatementKind kind) {
        return kind == StatementKind.AUTO_COMMIT_ON || kind == StatementKind.AUTO_COMMIT_OFF;
    }

    /**
     * Returns at least one reading, each as long as the SQL. Those with a stray quote or backslash are dropped, unless
     * no other remains.
     */
    static List<String> readings(String sql) {
        boolean isUnambiguous = sql.indexOf('\\') < 0 && sql.indexOf('!') < 0;
        List<String> all = READINGS.stream()
                .limit(isUnambiguous ? 1 : READINGS.size())
                .map(reading -> reading.matcher(sql).replaceAll(found -> {
                    int length = found.end() - found.start();
                    boolean isQuoted = "'\"`".indexOf(sql.charAt(found.start())) >= 0;
                    return isQuoted ? StatementText.blankQuoted(length) : " ".repeat(length);
                }))
                .toList();
        List<String> wellFormed =
                all.stream().filter(code -> !MALFORMED.matcher(code).find()).toList();
        return wellFormed.isEmpty() ? all : wellFormed;
    }

    /**
     * Builds the pattern that matches the quoted strings and comments of one reading.
     *
     * @param escaping the quotes in which a backslash escapes
     * @param skipped a lookahead that excludes executable comments, or empty to match all block comments
     */
    private static Pattern reading(String escaping, String skipped) {
        String quoted = Stream.of("'", "\"", "`")
                .map(quote -> (escaping.contains(quote) ? "Q(?:[^Q\\\\]++|\\\\.)*+Q" : "Q[^Q]*+Q").replace("Q", quote))
                .collect(Collectors.joining("|"));
        return Pattern.compile(
                quoted + "|/\\*" + skipped + ".*?(?:\\*/|\\z)|(?:#|--(?![^\\x00- ]))[^\\n]*+", Pattern.DOTALL);
    }

    /**
     * Classifies each statement of a reading. If one starts with END, the whole string is taken for a routine or block,
     * and counts as one procedure. AND CHAIN adds a BEGIN.
     */
    private static List<StatementKind> kindsOf(String code) {
        List<String> statements =
                StatementText.statements(EXECUTABLE_MARK.matcher(code).replaceAll(" "));
        if (statements.stream().map(StatementText::verb).anyMatch("end"::equals)) {
            return List.of(PROCEDURE);
        }
        List<StatementKind> kinds = new ArrayList<>();
        for (String statement : statements) {
            StatementKind kind = kindOf(statement);
            kinds.add(isSwitch(kind) && statements.size() > 1 ? UNCHECKABLE : kind);
            if ((kind == COMMIT || kind == ROLLBACK) && StatementText.continuesWith(statement, CHAIN)) {
                kinds.add(BEGIN);
            }
        }
        return List.copyOf(kinds);
    }

    private static StatementKind kindOf(String statement) {
        Predicate<Pattern> follows = rest -> StatementText.continuesWith(statement, rest);
        String verb = StatementText.verb(statement);
        return switch (verb) {
            case "select", "with", "values", "table", "explain", "describe", "desc" ->
                StatementText.ofQuery(RELEASE_LOCK.matcher(statement).replaceAll("("));
            case "insert", "update", "delete", "replace" -> StatementKind.WRITE;
            case "do" -> StatementKind.QUERY;
            case "savepoint" -> StatementKind.READ;
            case "show", "get", "help", "kill", "prepare", "deallocate", "release" -> SETTING;
            case "use" -> StatementKind.SCHEMA;
            case "set" -> ofSetting(follows);
            case "begin", "start" -> follows.test(PLAIN_BEGIN) ? BEGIN : PROCEDURE;
            case "commit", "rollback" -> {
                if (follows.test(PLAIN_END) || follows.test(CHAIN)) {
                    yield verb.equals("commit") ? COMMIT : ROLLBACK;
                }
                yield StatementText.isToSavepoint(statement) ? SETTING : PROCEDURE;
            }
            // After a table lock or XA START, the guard could not use its own table, or could not commit.
            case "lock" -> follows.test(TABLES) ? UNCHECKABLE : PROCEDURE;
            case "flush" -> follows.test(WITH_LOCK) ? UNCHECKABLE : PROCEDURE;
            case "xa" -> follows.test(STARTS) ? UNCHECKABLE : PROCEDURE;
            default -> PROCEDURE;
        };
    }

    private static StatementKind ofSetting(Predicate<Pattern> follows) {
        if (follows.test(SETS_AUTO_COMMIT)) {
            if (follows.test(TURNS_ON)) {
                return StatementKind.AUTO_COMMIT_ON;
            }
            return follows.test(TURNS_OFF) ? StatementKind.AUTO_COMMIT_OFF : UNCHECKABLE;
        }
        if (follows.test(SETS_MORE)) {
            return PROCEDURE;
        }
        if (follows.test(COMPUTES)) {
            return StatementKind.QUERY;
        }
        return follows.test(SETS_MODE) ? StatementKind.MODE : SETTING;
    }

    /**
     * Returns the reason for which an SQL string cannot be fenced, with the fix, or null if it can be.
     *
     * @param isAutoCommitStatement whether the session is in auto-commit
     * @param hasLostCounts whether a step of the guard has followed the previous statement
     */
    static @Nullable String obstacle(UserStatement statement, boolean isAutoCommitStatement, boolean hasLostCounts) {
        boolean switches = statement.has(StatementKind.AUTO_COMMIT_ON) || statement.has(StatementKind.AUTO_COMMIT_OFF);
        if (statement.has(UNCHECKABLE) || (switches && statement.autoCommit() == null)) {
            return "the guard could not check a commit after LOCK TABLES, a FLUSH that locks, XA START, or a SET that"
                    + " computes autocommit; lock rows with SELECT ... FOR UPDATE, set autocommit by itself, or exempt"
                    + " this work with HeldLock.unfenced or R2dbcFencingGuard::unchecked";
        }
        if (isAutoCommitStatement && statement.rollsBackAutoCommitWrite()) {
            return "the ROLLBACK would also undo the writes before it, which the guard keeps for its check; start the"
                    + " text with BEGIN, or send these statements one by one";
        }
        return statement.asksForCounts() && hasLostCounts
                ? "the guard's commit of the previous statement has replaced ROW_COUNT() and FOUND_ROWS(); read the"
                        + " count from that statement's result, or send both statements in one transaction"
                : null;
    }

    /**
     * Replaces each ROW_COUNT() with {@code rows}, under the same label. Returns null if the SQL calls FOUND_ROWS().
     */
    static @Nullable String withRowCount(String sql, long rows) {
        StringBuilder answered = new StringBuilder();
        int copied = 0;
        for (Matcher count = COUNT.matcher(readings(sql).get(0)); count.find(); copied = count.end()) {
            if (!count.group(1).equalsIgnoreCase("row_count")) {
                return null;
            }
            answered.append(sql, copied, count.start()).append("NAME_CONST('" + count.group() + "', " + rows + ")");
        }
        return answered.append(sql, copied, sql.length()).toString();
    }

    /**
     * Tells whether a statement is known to end the transaction. Besides COMMIT and ROLLBACK, it recognises the
     * implicit commits of DDL, BEGIN and LOCK, but not others, such as that of GRANT.
     */
    static boolean endsTransaction(String sql) {
        return StatementText.endsTransaction(sql)
                || switch (StatementText.verb(sql)) {
                    case "begin", "start", "create", "alter", "drop", "rename", "truncate", "lock" ->
                        !StatementText.continuesWith(sql, KEEPS_TRANSACTION);
                    default -> false;
                };
    }
}
