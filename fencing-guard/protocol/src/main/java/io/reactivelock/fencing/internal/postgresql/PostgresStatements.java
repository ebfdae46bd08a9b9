package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.StatementText;
import java.util.regex.Pattern;

/** The effect of an application's statement on PostgreSQL, as far as its text shows it. */
final class PostgresStatements {

    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;

    private static final Pattern COMMIT = Pattern.compile("\\bcommit\\b|;\\s*+end\\b", FLAGS);
    private static final Pattern NOT_IN_TRANSACTION = Pattern.compile(
            "\\s*+(?:vacuum|cluster|reindex|(?:create|drop|alter)\\s++(?:database|tablespace|subscription|system)"
                    + "|(?:create|drop|alter)\\b[^;]*?\\bconcurrently)\\b",
            FLAGS);

    private PostgresStatements() {}

    static StatementKind kindOf(String sql) {
        if (StatementText.hasSeveralStatements(sql)) {
            return COMMIT.matcher(sql).find() ? StatementKind.COMMITTING : StatementKind.WRITE;
        }
        return StatementText.kindOf(
                sql, NOT_IN_TRANSACTION.matcher(sql).lookingAt() ? StatementKind.OUTSIDE : StatementKind.WRITE);
    }
}
