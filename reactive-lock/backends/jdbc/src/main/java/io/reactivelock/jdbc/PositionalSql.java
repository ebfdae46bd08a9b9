package io.reactivelock.jdbc;

import io.reactivelock.shared.internal.TextCache;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A statement for PostgreSQL with the placeholders of JDBC.
 *
 * @param parameters the index of the parameter for each question mark
 */
record PositionalSql(String text, List<Integer> parameters) {
    /** PostgreSQL's placeholder, which can repeat. The backend has no such text in a literal. */
    private static final Pattern NUMBERED = Pattern.compile("\\$(\\d+)");

    private static final TextCache<PositionalSql> KNOWN = new TextCache<>(sql -> new PositionalSql(
            NUMBERED.matcher(sql).replaceAll("?"),
            NUMBERED.matcher(sql)
                    .results()
                    .map(placeholder -> Integer.parseInt(placeholder.group(1)) - 1)
                    .toList()));

    static PositionalSql of(String numbered) {
        return KNOWN.of(numbered);
    }
}
