package io.reactivelock.quarkus.internal;

import static io.reactivelock.shared.internal.reflection.ForeignType.hierarchy;

import jakarta.enterprise.inject.build.compatible.spi.BeanInfo;
import jakarta.enterprise.lang.model.declarations.ClassInfo;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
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
            producer.types().stream()
                    .flatMap(type -> LockedExtension.declarations(type).limit(1))
                    .forEach(type -> {
                        uses(producer, type).forEach(produced::add);
                        producersByType
                                .computeIfAbsent(type.name(), name -> new LinkedHashSet<>())
                                .add(producer.declaringClass().name());
                    });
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
                .flatMap(point -> LockedExtension.declarations(point.type()))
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

    private static Stream<Use> uses(BeanInfo bean, ClassInfo type) {
        return LockedExtension.classesWithLocks(type)
                .map(name -> new Use(bean.declaringClass().name(), name));
    }
}
