package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import io.reactivelock.shared.internal.framework.InvalidKeyException;
import io.reactivelock.shared.internal.framework.LockKeys;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A lock name with placeholders such as {@code {sku}} and {@code {order.id}}.
 *
 * @param group the name under which meters count its locks
 * @param literals the texts before, between and after the placeholders
 */
record NameTemplate(String text, String group, List<String> literals, List<Placeholder> placeholders) {
    private static final Pattern PLACEHOLDER = Pattern.compile("(?<![#$])\\{(\\w+(?:\\.\\w+)*)}");

    /** The remains of a mistyped placeholder, with which all calls would share one lock. */
    private static final Pattern MISTAKE = Pattern.compile("[{}]|[#$]\\p{Alpha}");

    private static final String ID_RULE =
            "} must be a string, an integer, a UUID, an enum or a java.time value, but has the type ";

    /** With {@code allowsCollection}, one placeholder may be a collection or an array. */
    static NameTemplate of(String template, Method method, boolean allowsCollection) {
        if (template.isBlank()
                || MISTAKE.matcher(PLACEHOLDER.matcher(template).replaceAll("")).find()
                || hasOnlyForeignPlaceholders(template, method)) {
            throw new IllegalArgumentException(
                    "a lock name must look like item:{sku} or order:{order.id}, but was '" + template + "'");
        }
        List<Placeholder> placeholders = PLACEHOLDER
                .matcher(template)
                .results()
                .map(match -> placeholder(match.group(1), method))
                .toList();
        long collections =
                placeholders.stream().filter(Placeholder::isCollection).count();
        if (collections > (allowsCollection ? 1 : 0)) {
            throw new IllegalArgumentException(
                    allowsCollection
                            ? "a collection must be the only one in " + template
                            : AnnotatedLocks.JOINED_COLLECTION);
        }
        // The request rejects a template that is too long, or has characters that no lock name may have.
        String group = AnnotatedLocks.groupOf(LockRequest.of(template).name(), "{");
        return new NameTemplate(template, group, List.of(PLACEHOLDER.split(template, -1)), placeholders);
    }

    private static boolean hasOnlyForeignPlaceholders(String template, Method method) {
        return method.getParameterCount() > 0
                && !PLACEHOLDER.matcher(template).find()
                && LockKeys.findForeignPlaceholder(template).isPresent();
    }

    /** Returns the name, or one for each element of the collection. */
    List<String> resolve(Object[] arguments) {
        List<String> names = List.of(literals.get(0));
        for (int i = 0; i < placeholders.size(); i++) {
            List<String> values = placeholders.get(i).read(arguments);
            String literal = literals.get(i + 1);
            names = names.stream()
                    .flatMap(start -> values.stream().map(value -> start + value + literal))
                    .toList();
        }
        return names;
    }

    private static Placeholder placeholder(String path, Method method) {
        String[] steps = path.split("\\.", -1);
        List<String> names =
                Stream.of(method.getParameters()).map(Parameter::getName).toList();
        int index = names.indexOf(steps[0]);
        if (index < 0) {
            throw new IllegalArgumentException("{" + path + "} names none of the parameters " + names
                    + (names.contains("arg0") ? "; compile with -parameters" : ""));
        }
        List<MethodHandle> getters = new ArrayList<>();
        Class<?> type = method.getParameterTypes()[index];
        for (int i = 1; i < steps.length; i++) {
            MethodHandle getter = getter(type, steps[i]);
            getters.add(getter);
            type = getter.type().returnType();
        }
        boolean isCollection = type.isArray() || Collection.class.isAssignableFrom(type);
        // A type variable is erased to a bound such as Object, so only each call can check its value.
        boolean mayBeErased = steps.length > 1 || method.getGenericParameterTypes()[index] instanceof TypeVariable;
        boolean mayBeId = mayBeErased ? LockKeys.mayBeKey(type) : LockKeys.isKey(type);
        if (!mayBeId && !isCollection && !type.isPrimitive()) {
            throw new IllegalArgumentException(
                    "{" + path + ID_RULE + type.getSimpleName() + "; name a property, as in {" + path + ".id}");
        }
        return new Placeholder(path, index, getters, type, isCollection);
    }

    record Placeholder(String path, int index, List<MethodHandle> getters, Class<?> type, boolean isCollection) {
        List<String> read(Object[] arguments) {
            Object value = arguments[index];
            try {
                for (MethodHandle getter : getters) {
                    value = value == null ? null : getter.invoke(value);
                }
            } catch (Throwable e) {
                throw new IllegalArgumentException("cannot read {" + path + "} for a lock name", e);
            }
            return value == null || !isCollection
                    ? List.of(text(value))
                    : elements(value).map(this::text).toList();
        }

        private static Stream<?> elements(Object value) {
            return value instanceof Collection<?> collection
                    ? collection.stream()
                    : IntStream.range(0, Array.getLength(value)).mapToObj(i -> Array.get(value, i));
        }

        private String text(@Nullable Object value) {
            if (value == null) {
                throw new InvalidKeyException("{" + path + "} in a lock name must not be null");
            }
            if (!type.isPrimitive() && !LockKeys.isKey(value.getClass())) {
                throw new IllegalArgumentException(
                        "{" + path + ID_RULE + value.getClass().getSimpleName());
            }
            return LockKeys.text(value);
        }
    }

    /** Prefers a method, because Panache replaces an entity's public fields with getters after the validation. */
    private static MethodHandle getter(Class<?> owner, String name) {
        Set<String> names = Set.of(name, "get" + Character.toUpperCase(name.charAt(0)) + name.substring(1));
        // A generic getter also has a bridge method, which returns Object.
        Optional<Method> method = Stream.of(owner.getMethods())
                .filter(each -> names.contains(each.getName()) && each.getParameterCount() == 0)
                .min(Comparator.comparing(Method::isBridge).thenComparing(Method::getName));
        try {
            if (method.isPresent()) {
                method.get().trySetAccessible();
                return MethodHandles.lookup().unreflect(method.get());
            }
            Field field = owner.getField(name);
            field.trySetAccessible();
            return MethodHandles.lookup().unreflectGetter(field);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(owner.getSimpleName() + " has no public property '" + name + "'", e);
        }
    }
}
