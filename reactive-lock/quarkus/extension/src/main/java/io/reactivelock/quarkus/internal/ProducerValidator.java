package io.reactivelock.quarkus.internal;

import static io.reactivelock.shared.internal.reflection.ForeignType.hierarchy;

import jakarta.enterprise.inject.build.compatible.spi.BeanInfo;
import jakarta.enterprise.lang.model.declarations.ClassInfo;
import jakarta.enterprise.lang.model.types.Type;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the producers of objects with locked methods, which CDI does not intercept. A producer whose class injects such
 * a bean only chooses among beans.
 */
final class ProducerValidator {
    private final Set<Use> produced = new LinkedHashSet<>();
    private final Set<Use> injected = new HashSet<>();

    /** The classes of the producers, by the name of each type that they produce. */
    private final Map<String, Set<String>> producersByType = new HashMap<>();

    private record Use(String user, String lockedClass) {}

    void addProducer(BeanInfo producer) {
        if (!LockedExtension.isMock(producer)) {
            for (Type type : producer.types()) {
                uses(producer, type).forEach(produced::add);
                declaration(type)
                        .ifPresent(declared -> producersByType
                                .computeIfAbsent(declared.name(), name -> new LinkedHashSet<>())
                                .add(producer.declaringClass().name()));
            }
        }
    }

    /** Adds a class with locked methods that is no bean, because a producer of its supertype can hide it. */
    void addPlainClass(Class<?> locked) {
        hierarchy(locked)
                .filter(type -> type != locked && type != Object.class)
                .flatMap(type -> producersByType.getOrDefault(type.getName(), Set.of()).stream())
                .forEach(producer -> produced.add(new Use(producer, locked.getName())));
    }

    void addInjectionPoints(BeanInfo bean) {
        bean.injectionPoints().stream()
                .flatMap(point -> point.type().isParameterizedType() // such as Instance<Checkout>
                        ? Stream.concat(
                                Stream.of(point.type()), point.type().asParameterizedType().typeArguments().stream())
                        : Stream.of(point.type()))
                .flatMap(type -> uses(bean, type))
                .forEach(injected::add);
    }

    Stream<String> unlockedObjects() {
        return produced.stream()
                .filter(use -> !injected.contains(use))
                .map(use ->
                        "@Locked in " + use.lockedClass() + " has no effect on an object that a producer creates with"
                                + " new, as " + use.user() + " does; make the class itself a bean");
    }

    private static Stream<Use> uses(BeanInfo bean, Type type) {
        return declaration(type).stream()
                .flatMap(LockedExtension::classesWithLocks)
                .map(name -> new Use(bean.declaringClass().name(), name));
    }

    private static Optional<ClassInfo> declaration(Type type) {
        Type raw = type.isParameterizedType() ? type.asParameterizedType().genericClass() : type;
        return raw.isClass() ? Optional.of(raw.asClass().declaration()) : Optional.empty();
    }
}
