package io.reactivelock.sql.internal;

import io.reactivelock.shared.internal.TextCache;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * SQL in which PostgreSQL's {@code $1} parameters are replaced by JDBC's {@code ?}.
 *
 * @param indexes the index of the value for each {@code ?}, because a numbered parameter can occur more than once
 */
public record PositionalSql(String text, List<Integer> indexes) {
    private static final Pattern NUMBERED = Pattern.compile("\\$(\\d++)");
    private static final TextCache<PositionalSql> CACHE = new TextCache<>(PositionalSql::convert);

    /** Converts the library's own SQL, which has no such text in a literal or a comment. */
    public static PositionalSql of(String numbered) {
        return CACHE.of(numbered);
    }

    private static PositionalSql convert(String numbered) {
        List<Integer> indexes = new ArrayList<>();
        String text = NUMBERED.matcher(numbered).replaceAll(parameter -> {
            indexes.add(Integer.parseInt(parameter.group(1)) - 1);
            return "?";
        });
        return new PositionalSql(text, List.copyOf(indexes));
    }

    /** Returns the value for each {@code ?}, given those of the numbered parameters. */
    public <T extends @Nullable Object> List<T> arrange(List<T> values) {
        return indexes.stream().map(values::get).toList();
    }
}
