package io.reactivelock.fencing.internal.session;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The fully read result of a statement, in a driver-independent form. {@link SqlSession#send} emits it, and the
 * dialects read it. {@link #text}, {@link #number} and {@link #isTrue} read the first column of the first row.
 *
 * @param rows the columns of each row, with character data as strings
 * @param count the number of rows written, or -1 if the reply has no count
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

    public String text() {
        return String.valueOf(value(0));
    }

    public long number() {
        return ((Number) Objects.requireNonNull(value(0))).longValue();
    }

    public boolean isTrue() {
        return Boolean.TRUE.equals(value(0));
    }

    /** Returns the first column of all rows. */
    public List<String> texts() {
        return rows.stream().map(row -> String.valueOf(row.get(0))).toList();
    }
}
