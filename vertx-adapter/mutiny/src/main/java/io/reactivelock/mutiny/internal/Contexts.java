package io.reactivelock.mutiny.internal;

import io.smallrye.mutiny.Context;
import java.util.HashMap;
import java.util.Map;
import reactor.util.context.ContextView;

/**
 * Converters between Reactor and Mutiny contexts. They copy the entries, because a Mutiny context is mutable and
 * the work's changes must not reach the surrounding code.
 *
 * <p>Before Mutiny 3.2, keys must be strings. On these versions, all entries with other keys are packed into one entry.
 */
public final class Contexts {
    private static final boolean ANY_KEY = takesAnyKey();
    private static final String OTHERS = "io.reactivelock.mutiny.others";

    private Contexts() {}

    public static ContextView toReactor(Context context) {
        Map<Object, Object> entries = new HashMap<>();
        for (Object key : context.keys()) {
            if (ANY_KEY) {
                entries.put(key, context.get(key));
            } else if (key.equals(OTHERS)) {
                ((Map<?, ?>) getByString(context, OTHERS)).forEach(entries::put);
            } else {
                entries.put(key, getByString(context, (String) key));
            }
        }
        return reactor.util.context.Context.of(entries);
    }

    static Context toMutiny(ContextView view) {
        Map<Object, Object> entries = new HashMap<>();
        Map<Object, Object> others = new HashMap<>();
        view.forEach((key, value) -> (ANY_KEY || key instanceof String ? entries : others).put(key, value));
        if (!others.isEmpty()) {
            entries.put(OTHERS, others);
        }
        return Context.from(entries);
    }

    /** Uses the only getter that exists before Mutiny 3.2. */
    @SuppressWarnings("removal")
    private static Object getByString(Context context, String key) {
        return context.get(key);
    }

    private static boolean takesAnyKey() {
        try {
            return !Context.empty().contains(Contexts.class);
        } catch (NoSuchMethodError beforeMutiny32) {
            return false;
        }
    }
}
