package io.reactivelock.spring.internal;

import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Applies a group of properties to immutable options. An invalid value fails with the name of its property. */
public record PropertySetter<T>(String prefix, T result) {
    /** Skips a property that is not set. */
    public <V> PropertySetter<T> set(String key, @Nullable V value, BiFunction<T, V, T> setter) {
        return value == null
                ? this
                : new PropertySetter<>(
                        prefix, PropertyRule.apply(prefix + key, value, () -> setter.apply(result, value)));
    }
}
