package io.reactivelock.spring.internal.pools;

import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.DirectFieldAccessor;

/**
 * The sources inside a known wrapper or router. Its setters would cut the link to a map that the application
 * still changes, and some wrappers have none, so this class uses the fields. It fails if one has been renamed.
 *
 * @param <S> the driver's type of a source of connections
 */
final class Targets<S> {
    private final DirectFieldAccessor fields;
    private final Class<S> type;

    Targets(Object wrapper, Class<S> type) {
        this.fields =
                new DirectFieldAccessor(Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(wrapper), wrapper));
        this.type = type;
    }

    @Nullable
    Map<?, ?> map(String field) {
        return (Map<?, ?>) fields.getPropertyValue(field);
    }

    /** Replaces the source in a field, and tells whether that has changed it. */
    boolean replace(String field, UnaryOperator<S> replacement) {
        S old = type.cast(fields.getPropertyValue(field));
        S replaced = old == null ? null : replacement.apply(old);
        if (replaced != old) {
            fields.setPropertyValue(field, replaced);
        }
        return replaced != old;
    }

    /**
     * Replaces the sources in a map, and tells whether that has changed one. The map stays the same object, because the
     * application may be installing a newer one.
     */
    @SuppressWarnings("unchecked") // the map of a router
    boolean replaceAll(String field, BiFunction<Object, S, S> replacement) {
        Map<Object, S> targets = (Map<Object, S>) map(field);
        if (targets == null) {
            return false;
        }
        boolean hasChanged = false;
        for (Map.Entry<Object, S> target : new ArrayList<>(targets.entrySet())) {
            S replaced = replacement.apply(target.getKey(), target.getValue());
            if (replaced != target.getValue()) {
                targets.replace(target.getKey(), target.getValue(), replaced);
                hasChanged = true;
            }
        }
        return hasChanged;
    }
}
