package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.shared.internal.TextCache;
import java.util.function.Function;

/** A cache of fenced statements. A service usually repeats a small set of statements. */
final class FencedStatements {
    private final TextCache<FencedStatement> known;

    /**
     * @param form adds the fence to a user's statement
     */
    FencedStatements(Function<WriteStatement, String> form) {
        this.known = new TextCache<>(sql -> {
            WriteStatement write = WriteStatement.parse(sql);
            return new FencedStatement(form.apply(write), write.parameters());
        });
    }

    /**
     * @throws IllegalArgumentException if the SQL is not a single INSERT, UPDATE or DELETE without RETURNING, or does
     *     not fit this form
     */
    FencedStatement of(String sql) {
        return known.of(sql);
    }
}
