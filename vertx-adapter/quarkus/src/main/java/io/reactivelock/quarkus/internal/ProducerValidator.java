package io.reactivelock.quarkus.internal;

import jakarta.enterprise.inject.build.compatible.spi.BeanInfo;
import jakarta.enterprise.lang.model.types.Type;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the producers of objects with locked methods, which CDI does not intercept. A producer whose class injects such
 * a bean only chooses among beans.
 */
final class ProducerValidator {
    private final Set<Use> produced = new LinkedHashSet<>();
    private final Set<Use> injected = new HashSet<>();

    private record Use(String user, String lockedClass) {}

    void addProducer(BeanInfo producer) {
        if (!LockedExtension.isMock(producer)) {
            producer.types().forEach(type -> uses(producer, type).forEach(produced::add));
        }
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
        Type raw = type.isParameterizedType() ? type.asParameterizedType().genericClass() : type;
        return raw.isClass()
                ? LockedExtension.classesWithLocks(raw.asClass().declaration())
                        .map(name -> new Use(bean.declaringClass().name(), name))
                : Stream.empty();
    }
}
