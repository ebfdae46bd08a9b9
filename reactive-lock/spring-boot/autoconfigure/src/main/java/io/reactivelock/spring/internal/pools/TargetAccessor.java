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
 * Replaces the targets inside a known wrapper or router. It accesses the fields directly, because some wrappers have no
 * setters, and a setter would disconnect a map that the application still updates. Fails if a field was renamed.
 *
 * @param <S> {@code DataSource} or {@code ConnectionFactory}
 */
final class TargetAccessor<S> {
    private final DirectFieldAccessor fields;
    private final Class<S> type;

    TargetAccessor(Object wrapper, Class<S> type) {
        this.fields =
                new DirectFieldAccessor(Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(wrapper), wrapper));
        this.type = type;
    }

    @Nullable
    Map<?, ?> map(String field) {
        return (Map<?, ?>) fields.getPropertyValue(field);
    }

    /** Replaces the target in a field, and returns whether it has changed. */
    boolean replace(String field, UnaryOperator<S> replacement) {
        S old = type.cast(fields.getPropertyValue(field));
        S replaced = old == null ? null : replacement.apply(old);
        if (replaced != old) {
            fields.setPropertyValue(field, replaced);
        }
        return replaced != old;
    }

    /**
     * Replaces the targets in a map, and returns whether any has changed. The map is updated in place, because
     * assigning the field could overwrite a newer map that the application is installing.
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
