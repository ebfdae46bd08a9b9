package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.AnnotatedLocks;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.math.BigInteger;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A lock name with placeholders such as {@code {sku}} and {@code {order.id}}.
 *
 * @param group the name under which meters count its locks
 */
record NameTemplate(String group, List<Function<Object[], String>> parts) {
    private static final Pattern PLACEHOLDER = Pattern.compile("(?<![#$])\\{(\\w+(?:\\.\\w+)*)}");

    /** The remains of a mistyped placeholder, with which all calls would share one lock. */
    private static final Pattern MISTAKE = Pattern.compile("[{}]|[#$]\\p{Alpha}");

    /** The {@code toString} of another type could differ between two objects for the same ID. */
    private static final Set<Class<?>> ID_TYPES = Set.of(
            String.class,
            UUID.class,
            LocalDate.class,
            YearMonth.class,
            BigInteger.class,
            Long.class,
            Integer.class,
            Short.class);

    static NameTemplate of(String template, Method method) {
        if (template.isBlank()
                || MISTAKE.matcher(PLACEHOLDER.matcher(template).replaceAll("")).find()) {
            throw new IllegalArgumentException(
                    "a lock name must look like item:{sku} or order:{order.id}, but was '" + template + "'");
        }
        List<Function<Object[], String>> parts = new ArrayList<>();
        Matcher placeholders = PLACEHOLDER.matcher(template);
        for (String literal : PLACEHOLDER.split(template, -1)) {
            parts.add(arguments -> literal);
            if (placeholders.find()) {
                parts.add(placeholder(placeholders.group(1), method));
            }
        }
        // The request rejects a template that is too long, or has characters that no lock name may have.
        return new NameTemplate(AnnotatedLocks.groupOf(LockRequest.of(template).name(), "{"), parts);
    }

    String resolve(Object[] arguments) {
        return parts.stream().map(part -> part.apply(arguments)).collect(Collectors.joining());
    }

    private static Function<Object[], String> placeholder(String path, Method method) {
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
        if (!ID_TYPES.contains(type) && !type.isEnum() && !type.isPrimitive()) {
            throw new IllegalArgumentException(
                    "{" + path + "} must be a string, an integer, a UUID, a date or an enum, but" + " has the type "
                            + type.getSimpleName() + "; name a property, as in {" + path + ".id}");
        }
        return arguments -> read(arguments[index], getters, path);
    }

    private static String read(@Nullable Object argument, List<MethodHandle> getters, String path) {
        Object value = argument;
        try {
            for (MethodHandle getter : getters) {
                value = value == null ? null : getter.invoke(value);
            }
        } catch (Throwable e) {
            throw new IllegalArgumentException("cannot read {" + path + "} for a lock name", e);
        }
        if (value == null) {
            throw new IllegalArgumentException("{" + path + "} in a lock name must not be null");
        }
        return value instanceof Enum<?> constant ? constant.name() : value.toString();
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
