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
    private static final TextCache<PositionalSql> CACHE = new TextCache<>(text -> of(text, Integer.MAX_VALUE));

    /** Converts the library's own SQL, which has no such text in a literal or a comment. */
    public static PositionalSql of(String numbered) {
        return CACHE.of(numbered);
    }

    /** Converts SQL that contains a user's statement, given the number of its values. */
    public static PositionalSql of(String numbered, int values) {
        List<Integer> indexes = new ArrayList<>();
        String text = NUMBERED.matcher(numbered).replaceAll(parameter -> {
            int number = Integer.parseInt(parameter.group(1));
            if (number > values) {
                return "$0"; // keeps the matched text, which must be part of a literal or a comment
            }
            indexes.add(number - 1);
            return "?";
        });
        return new PositionalSql(text, List.copyOf(indexes));
    }

    /** Returns the value for each {@code ?}, given those of the numbered parameters. */
    public <T extends @Nullable Object> List<T> arrange(List<T> values) {
        return indexes.stream().map(values::get).toList();
    }
}
