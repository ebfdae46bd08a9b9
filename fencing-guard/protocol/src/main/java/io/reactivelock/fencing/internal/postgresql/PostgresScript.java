package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.session.Sql;
import java.util.ArrayList;
import java.util.List;

/**
 * Statements of the guard that leave as one text, so that they share a round trip and the server stops at the first
 * error. The values stay apart from the text, which is therefore the same for each lease, and can be prepared.
 */
final class PostgresScript {
    /** A script with more values has a rare number of leases, and would only fill the caches of driver and server. */
    private static final int MOST_BOUND = 64;

    private final StringBuilder text = new StringBuilder(128);
    private final List<Object> values = new ArrayList<>();

    PostgresScript add(String statement) {
        return add(statement, List.of());
    }

    /** Adds a statement whose parameters count from {@code $1}. */
    PostgresScript add(String statement, List<Object> parameters) {
        PostgresText.appendRenumbered(text.append(text.isEmpty() ? "" : "; "), statement, values.size());
        values.addAll(parameters);
        return this;
    }

    Sql toSql(boolean mayBind) {
        return new Sql(text.toString(), values, false, !mayBind || values.size() > MOST_BOUND);
    }
}
