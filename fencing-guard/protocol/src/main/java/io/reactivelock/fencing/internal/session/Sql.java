package io.reactivelock.fencing.internal.session;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A SQL string with its parameter values, which a dialect builds for {@link SqlSession#send}. The list of values is not
 * copied, so callers must not change it.
 *
 * @param values the values in order; on R2DBC, those of a user are recorded bind calls
 * @param isOfUser whether the SQL contains a user's statement
 * @param needsLiterals whether the dialect must write the values into the SQL, because the driver must not bind them
 */
public record Sql(String text, List<? extends @Nullable Object> values, boolean isOfUser, boolean needsLiterals) {
    public Sql(String text, List<? extends @Nullable Object> values, boolean isOfUser) {
        this(text, values, isOfUser, false);
    }

    public static Sql of(String text) {
        return new Sql(text, List.of(), false);
    }

    /** Returns this SQL as a user's statement, with its own values inserted into the user's at an index. */
    public Sql withUserValues(List<? extends @Nullable Object> userValues, int index) {
        List<@Nullable Object> all = new ArrayList<>(userValues);
        all.addAll(index, values);
        return new Sql(text, all, true);
    }

    public Sql withText(String other) {
        return new Sql(other, values, isOfUser, needsLiterals);
    }

    /** Appends statements that have no parameters. */
    public Sql followedBy(String statements) {
        return withText(text + "; " + statements);
    }
}
