package io.reactivelock.spring.internal;

import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.springframework.expression.AccessException;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.TypedValue;

/**
 * Lets an expression read a call's arguments as properties of its root. Spring's own accessor for a map is in another
 * package in Spring 6 than in 7.
 */
public record ArgumentAccessor<T>(
        Class<T> root, BiPredicate<T, String> has, BiFunction<T, String, @Nullable Object> get)
        implements PropertyAccessor {
    @Override
    public Class<?>[] getSpecificTargetClasses() {
        return new Class<?>[] {root};
    }

    @Override
    public boolean canRead(EvaluationContext context, @Nullable Object target, String name) {
        return target != null && root.isInstance(target) && has.test(root.cast(target), name);
    }

    @Override
    public TypedValue read(EvaluationContext context, @Nullable Object target, String name) {
        return new TypedValue(get.apply(root.cast(Objects.requireNonNull(target)), name));
    }

    @Override
    public boolean canWrite(EvaluationContext context, @Nullable Object target, String name) {
        return false;
    }

    @Override
    public void write(EvaluationContext context, @Nullable Object target, String name, @Nullable Object value)
            throws AccessException {
        throw new AccessException("an expression cannot change its arguments");
    }
}
