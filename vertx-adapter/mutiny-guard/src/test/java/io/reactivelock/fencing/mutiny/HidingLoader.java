package io.reactivelock.fencing.mutiny;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Loads the adapters for Mutiny again, and hides classes from them as another version of a library would. */
final class HidingLoader extends ClassLoader {
    private final String hidden;

    /**
     * @param hidden a pattern for the names of the missing classes
     */
    HidingLoader(String hidden) {
        super(HidingLoader.class.getClassLoader());
        this.hidden = hidden;
    }

    /** Calls the first public method that has this name and accepts the arguments, on this loader's copy of a type. */
    Object call(Class<?> type, @Nullable Object receiver, String name, Object... arguments)
            throws ReflectiveOperationException {
        Method found = Stream.of(loadClass(type.getName()).getMethods())
                .filter(method -> method.getName().equals(name)
                        && method.getParameterCount() == arguments.length
                        && method.getParameterTypes()[0].isInstance(arguments[0]))
                .findFirst()
                .orElseThrow();
        try {
            return found.invoke(receiver, arguments);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof RuntimeException own) {
                throw own;
            }
            throw e;
        }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.matches(hidden)) {
            throw new ClassNotFoundException(name);
        }
        if (!name.matches("io\\.reactivelock\\.(fencing\\.)?mutiny\\..*")) {
            return super.loadClass(name, resolve);
        }
        Class<?> known = findLoadedClass(name);
        if (known != null) {
            return known;
        }
        try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
            byte[] code = Objects.requireNonNull(file, name).readAllBytes();
            return defineClass(name, code, 0, code.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }
}
