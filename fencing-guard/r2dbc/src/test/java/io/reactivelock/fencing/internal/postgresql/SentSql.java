package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.FencingGuardOptions;

/** Shows the SQL of this package to the tests that run it on a server. */
public final class SentSql {
    public static final String COMMIT = FenceSql.COMMIT_KNOWN;

    /** The SQL of an update, and the index of the fence's first parameter. */
    public record Fenced(String sql, int first) {}

    private SentSql() {}

    public static Fenced update(String sql) {
        long lockTimeoutMillis = FencingGuardOptions.defaults().lockTimeout().toMillis();
        FencedStatement statement = FenceSql.fenced(sql, lockTimeoutMillis);
        return new Fenced(statement.text(), statement.parameters());
    }
}
