package io.reactivelock.shared.internal.reflection;

import java.lang.reflect.AccessibleObject;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A class of another library that is known only by name, because that library is optional or does not publish the
 * class. Thread-safe.
 *
 * <p>Keep each instance in a constant. A test finds these constants, and compares them with the supported versions of
 * the library and with the metadata for native images.
 */
public final class ForeignType {
    private final Consumer<AccessibleObject> opener;
    private final List<String> names;

    private final ClassValue<Optional<Class<?>>> matches = new ClassValue<>() {
        @Override
        protected Optional<Class<?>> computeValue(Class<?> type) {
            return names.stream()
                    .flatMap(name -> hierarchy(type).filter(each -> isNamed(each.getName(), name)))
                    .findFirst();
        }
    };

    /** A cache, because the search for a missing class is slow. */
    private final ClassValue<List<Class<?>>> visible = new ClassValue<>() {
        @Override
        protected List<Class<?>> computeValue(Class<?> neighbour) {
            ClassLoader own = opener.getClass().getClassLoader();
            return names.stream()
                    .flatMap(name -> load(name, neighbour.getClassLoader()).or(() -> load(name, own)).stream())
                    .toList();
        }
    };

    /**
     * @param opener a lambda that calls {@code setAccessible}. It belongs to the caller, because an application opens a
     *     package to the module that needs it, and not to this one.
     * @param names the alternatives, of which the first match counts. A star stands for the packages between which the
     *     versions of a library move the class.
     */
    public ForeignType(Consumer<AccessibleObject> opener, String... names) {
        this.opener = opener;
        this.names = List.of(names);
    }

    public List<String> names() {
        return names;
    }

    public boolean isInstance(Object value) {
        return above(value.getClass()).isPresent();
    }

    /**
     * Loads the classes whose names have no star. An application server has its libraries in a class loader above that
     * of this one, or beside it, so the loader of a neighbour comes first.
     */
    public List<Class<?>> visibleFrom(Class<?> neighbour) {
        return visible.get(neighbour);
    }

    /** Tells whether the name of a class matches one of the {@link #names}. */
    public static boolean isNamed(String className, String name) {
        int star = name.indexOf('*');
        return star < 0
                ? className.equals(name)
                : className.startsWith(name.substring(0, star)) && className.endsWith(name.substring(star + 1));
    }

    /** Returns the class or its supertype that has one of the names. */
    Optional<Class<?>> above(Class<?> type) {
        return matches.get(type);
    }

    void open(AccessibleObject member) {
        opener.accept(member);
    }

    /** Returns a type, and then all its superclasses and interfaces. An interface can occur more than once. */
    public static Stream<Class<?>> hierarchy(Class<?> type) {
        Stream<Class<?>> parents =
                Stream.concat(Stream.<Class<?>>ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return Stream.concat(Stream.of(type), parents.flatMap(ForeignType::hierarchy));
    }

    private static Optional<Class<?>> load(String name, @Nullable ClassLoader loader) {
        try {
            return Optional.of(Class.forName(name, false, loader));
        } catch (ClassNotFoundException | LinkageError absent) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return String.join(" or ", names);
    }
}
