package io.reactivelock.pgguard.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.fence.Update;
import io.vertx.sqlclient.Tuple;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Binds the Vert.x SQL client's parameters to a guarded statement. */
public final class Tuples {
    private Tuples() {}

    /** Returns the update with a copy of the parameters, and throws if their number is wrong. */
    public static Mono<Long> bind(Update update, String sql, Tuple parameters) {
        int size = Objects.requireNonNull(parameters, "parameters").size();
        if (update.parameters() != size && update.parameters() != Update.UNCOUNTED) {
            throw new IllegalArgumentException("the statement needs " + update.parameters() + " parameters, but got "
                    + size + ": " + FencingGuardException.excerpt(sql));
        }
        List<@Nullable Object> values = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            values.add(parameters.getValue(i));
        }
        return update.run().apply(new Update.Values(values, true));
    }
}
