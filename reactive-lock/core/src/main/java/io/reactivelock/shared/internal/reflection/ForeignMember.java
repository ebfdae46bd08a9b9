package io.reactivelock.shared.internal.reflection;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A field, method or constructor that a {@link ForeignType} declares or inherits. Keep each instance in a constant, for
 * the test of that class. Thread-safe.
 *
 * <p>A member is missing if the receiver has another type, if this version lacks it, or if its module denies the access.
 * Each use then throws a {@link ReflectiveOperationException}, which {@link HiddenPart#reach} turns into a warning. The
 * subclass {@link InvocationTargetException} carries a failure of the library itself.
 */
public final class ForeignMember {
    private static final String CONSTRUCTOR = "<init>";
    private static final Object[] NO_ARGUMENTS = {};

    private final ForeignType type;
    private final String name;
    private final @Nullable List<String> parameters;

    private final ClassValue<Optional<AccessibleObject>> found = new ClassValue<>() {
        @Override
        protected Optional<AccessibleObject> computeValue(Class<?> receiver) {
            try {
                Optional<AccessibleObject> member = type.above(receiver).stream()
                        .flatMap(owner -> name.equals(CONSTRUCTOR) ? Stream.of(owner) : ForeignType.hierarchy(owner))
                        .flatMap(ForeignMember.this::declaredBy)
                        .findFirst();
                member.ifPresent(type::open);
                return member;
            } catch (InaccessibleObjectException | SecurityException | LinkageError denied) {
                return Optional.empty();
            }
        }
    };

    private ForeignMember(ForeignType type, String name, @Nullable List<String> parameters) {
        this.type = type;
        this.name = name;
        this.parameters = parameters;
    }

    public static ForeignMember field(ForeignType type, String name) {
        return new ForeignMember(type, name, null);
    }

    public static ForeignMember method(ForeignType type, String name, String... parameterTypes) {
        return new ForeignMember(type, name, List.of(parameterTypes));
    }

    public static ForeignMember constructor(ForeignType type, String... parameterTypes) {
        return method(type, CONSTRUCTOR, parameterTypes);
    }

    /** Returns the value of a type that a lambda has captured. The compiler chooses the name of that field. */
    public static @Nullable Object captured(ForeignType type, Object lambda) throws ReflectiveOperationException {
        for (Field field : lambda.getClass().getDeclaredFields()) {
            if (type.above(field.getType()).isPresent()) {
                try {
                    type.open(field);
                } catch (InaccessibleObjectException | SecurityException denied) {
                    break;
                }
                return field.get(lambda);
            }
        }
        throw new ReflectiveOperationException(lambda.getClass().getName() + " does not show its " + type);
    }

    public ForeignType type() {
        return type;
    }

    public String name() {
        return name;
    }

    /** Returns the names of the parameters' types, or nothing for a field. */
    public Optional<List<String>> parameters() {
        return Optional.ofNullable(parameters);
    }

    /** Reads the field, or calls the method without arguments. Null stays null, so that reads can be nested. */
    public @Nullable Object of(@Nullable Object receiver) throws ReflectiveOperationException {
        return call(receiver, NO_ARGUMENTS);
    }

    public @Nullable Object call(@Nullable Object receiver, @Nullable Object... arguments)
            throws ReflectiveOperationException {
        return receiver == null ? null : use(in(receiver.getClass()), receiver, arguments);
    }

    /** Uses a static member or a constructor of the class that is {@linkplain ForeignType#visibleFrom visible}. */
    public @Nullable Object callFrom(Class<?> neighbour, @Nullable Object... arguments)
            throws ReflectiveOperationException {
        return use(findFrom(neighbour), null, arguments);
    }

    /** Returns the member of the class that is {@linkplain ForeignType#visibleFrom visible}. */
    public AccessibleObject findFrom(Class<?> neighbour) throws ReflectiveOperationException {
        List<Class<?>> owners = type.visibleFrom(neighbour);
        if (owners.isEmpty()) {
            throw new ClassNotFoundException(type.toString());
        }
        return in(owners.get(0));
    }

    public void set(Object receiver, Object value) throws ReflectiveOperationException {
        ((Field) in(receiver.getClass())).set(receiver, value);
    }

    private AccessibleObject in(Class<?> receiver) throws ReflectiveOperationException {
        Optional<AccessibleObject> member = found.get(receiver);
        if (member.isEmpty()) {
            throw new ReflectiveOperationException(receiver.getName() + " does not show " + this);
        }
        return member.get();
    }

    private static @Nullable Object use(
            AccessibleObject member, @Nullable Object receiver, @Nullable Object[] arguments)
            throws ReflectiveOperationException {
        if (member instanceof Field field) {
            return field.get(receiver);
        }
        return member instanceof Method method
                ? method.invoke(receiver, arguments)
                : ((Constructor<?>) member).newInstance(arguments);
    }

    private Stream<AccessibleObject> declaredBy(Class<?> owner) {
        if (parameters == null) {
            return Stream.of(owner.getDeclaredFields())
                    .filter(field -> field.getName().equals(name))
                    .map(AccessibleObject.class::cast);
        }
        Stream<? extends Executable> named = name.equals(CONSTRUCTOR)
                ? Stream.of(owner.getDeclaredConstructors())
                : Stream.of(owner.getDeclaredMethods())
                        .filter(method -> method.getName().equals(name));
        return named.filter(each -> Stream.of(each.getParameterTypes())
                        .map(Class::getName)
                        .toList()
                        .equals(parameters))
                .map(AccessibleObject.class::cast);
    }

    @Override
    public String toString() {
        return name + (parameters == null ? "" : "(" + String.join(", ", parameters) + ")") + " of " + type;
    }
}
