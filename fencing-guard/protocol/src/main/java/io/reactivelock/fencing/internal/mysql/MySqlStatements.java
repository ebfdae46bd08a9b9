package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.StatementText;
import java.util.Locale;
import java.util.regex.Pattern;

/** The effect of an application's statement on MySQL and MariaDB, as far as its text shows it. */
final class MySqlStatements {

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;

    private static final Pattern KEEPS_TRANSACTION =
            Pattern.compile("\\s++(?:not\\s++atomic|prepare|(?:or\\s++replace\\s++)?temporary)\\b", FLAGS);

    private MySqlStatements() {}

    /** An unknown verb counts as one that commits, because DDL does and a procedure can. */
    static StatementKind kindOf(String sql) {
        if (StatementText.hasSeveralStatements(sql)) {
            return StatementKind.COMMITTING;
        }
        return StatementText.verb(sql).equals("set")
                ? ofSetting(sql.toLowerCase(Locale.ROOT))
                : StatementText.kindOf(sql, StatementKind.COMMITTING);
    }

    /** MariaDB's {@code SET STATEMENT} runs another statement, and a value can come from a function. */
    private static StatementKind ofSetting(String sql) {
        if (sql.contains("autocommit")) {
            return StatementKind.CONTROL;
        }
        return sql.contains("statement") || StatementText.callsFunction(sql)
                ? StatementKind.COMMITTING
                : StatementKind.READ;
    }

    /** The server also commits before DDL and before a new begin. */
    static boolean endsTransaction(String sql) {
        return StatementText.endsTransaction(sql)
                || switch (StatementText.verb(sql)) {
                    case "begin", "start", "create", "alter", "drop", "rename", "truncate", "lock" ->
                        !StatementText.continuesWith(sql, KEEPS_TRANSACTION);
                    default -> false;
                };
    }
}
