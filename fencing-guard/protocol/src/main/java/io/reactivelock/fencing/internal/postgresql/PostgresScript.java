package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.session.Sql;
import java.util.ArrayList;
import java.util.List;

/**
 * Joins several of the guard's statements into one SQL string, so that they share a round trip and the server stops at
 * the first error. The values stay separate, so the string is the same for each lease and can be prepared. Each request
 * builds its own instance. Not thread-safe.
 */
final class PostgresScript {
    /** The most values to bind. Longer scripts rarely repeat, and would only fill the prepared statement caches. */
    private static final int MAX_BOUND = 64;

    private final StringBuilder text = new StringBuilder(128);
    private final List<Object> values = new ArrayList<>();

    PostgresScript add(String statement) {
        return add(statement, List.of());
    }

    /** Adds a statement whose parameters count from {@code $1}. */
    PostgresScript add(String statement, List<Object> parameters) {
        ParameterRewriter.appendRenumbered(text.append(text.isEmpty() ? "" : "; "), statement, values.size());
        values.addAll(parameters);
        return this;
    }

    boolean isEmpty() {
        return text.isEmpty();
    }

    /** Returns the request. Unless its values are bound, {@link PostgresDialect#forDriver} turns them into literals. */
    Sql toSql(boolean mayBind) {
        return new Sql(text.toString(), values, false, !mayBind || values.size() > MAX_BOUND);
    }
}
