package io.reactivelock.quarkus.internal;

import io.reactivelock.LockClient;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.shared.internal.bytecode.ClassFiles;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.build.compatible.spi.Parameters;
import jakarta.enterprise.inject.build.compatible.spi.SyntheticBeanCreator;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the build has found in the application. Startup prepares only the client and the guards that are in use.
 *
 * @param methods the locked methods of its beans
 * @param injected the types of this module's beans that it injects and does not replace
 * @param currentCaches the {@linkplain #keyOf keys} of the cached methods whose hits a holder may use
 */
public record LockUsage(List<Method> methods, List<String> injected, Set<String> currentCaches) {
    static String keyOf(Method method) {
        return method.getDeclaringClass().getName() + "." + ClassFiles.signature(method);
    }

    boolean injects(Class<?> type) {
        return injected.contains(type.getName());
    }

    boolean needsClient() {
        return !methods.isEmpty() || injects(LockClient.class) || injects(MutinyLockClient.class);
    }

    boolean hasFencedMethod(boolean isReactive) {
        return methods.stream()
                .anyMatch(method ->
                        method.getAnnotation(Locked.class).fenced() && LockedMethod.isReactive(method) == isReactive);
    }

    public static final class Creator implements SyntheticBeanCreator<LockUsage> {
        @Override
        public LockUsage create(Instance<Object> beans, Parameters parameters) {
            Class<?>[] classes = parameters.get("classes", Class[].class);
            return new LockUsage(
                    Stream.of(classes).flatMap(LockedMethod::declaredIn).toList(),
                    List.of(parameters.get("injected", String[].class)),
                    Set.copyOf(List.of(parameters.get("currentCaches", String[].class))));
        }
    }
}
