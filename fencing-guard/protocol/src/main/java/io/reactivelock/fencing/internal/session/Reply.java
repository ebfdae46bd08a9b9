package io.reactivelock.fencing.internal.session;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The fully read result of a statement, in a driver-independent form. {@link SqlSession#send} emits it, and the
 * dialects read it. {@link #text}, {@link #number} and {@link #isTrue} read the first column of the first row, and
 * throw if there is no row.
 *
 * @param rows the columns of each row, with character data as strings
 * @param count the update count, which for a query can be the number of rows read, or -1 if the reply has none
 */
public record Reply(List<List<@Nullable Object>> rows, long count, List<Notice> notices) {
    /**
     * A warning or a notice of the server.
     *
     * @param routine the server's function that raised it, if the driver shows that
     */
    public record Notice(@Nullable String state, @Nullable String routine, String message) {}

    /** Returns a column of the first row. */
    public @Nullable Object value(int column) {
        return rows.get(0).get(column);
    }

    /** Returns the first value as a string, which is {@code "null"} for SQL NULL. */
    public String text() {
        return String.valueOf(value(0));
    }

    public long number() {
        return ((Number) Objects.requireNonNull(value(0))).longValue();
    }

    /** Returns whether the first value is the boolean true. The number 1 is not. */
    public boolean isTrue() {
        return Boolean.TRUE.equals(value(0));
    }

    /** Returns the first column of all rows. */
    public List<String> texts() {
        return rows.stream().map(row -> String.valueOf(row.get(0))).toList();
    }
}
