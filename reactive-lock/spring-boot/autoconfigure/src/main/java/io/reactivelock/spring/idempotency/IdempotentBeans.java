package io.reactivelock.spring.idempotency;

import static org.springframework.core.annotation.MergedAnnotations.SearchStrategy.TYPE_HIERARCHY;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds {@link Idempotent} on all beans, so that startup can reject an annotation that has no effect. */
final class IdempotentBeans {
    private IdempotentBeans() {}

    /** Returns the annotated classes and methods, in a list that the caller may change. Creates no bean. */
    static List<AnnotatedElement> annotated(ListableBeanFactory beans) {
        List<AnnotatedElement> found = new ArrayList<>();
        Arrays.stream(beans.getBeanDefinitionNames())
                .map(name -> beans.getType(name, false))
                .filter(Objects::nonNull)
                .map(ClassUtils::getUserClass)
                .filter(type -> !type.getName().startsWith("org.springframework."))
                .distinct()
                .forEach(type -> {
                    if (isOn(type)) {
                        found.add(type);
                    }
                    methods(type).stream()
                            .filter(IdempotentBeans::isOn)
                            .map(method -> BridgeMethodResolver.getMostSpecificMethod(method, type))
                            .forEach(found::add);
                });
        return found;
    }

    static boolean isOn(AnnotatedElement element) {
        return MergedAnnotations.from(element, TYPE_HIERARCHY).isPresent(Idempotent.class);
    }

    private static List<Method> methods(Class<?> type) {
        try {
            return List.of(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS));
        } catch (IllegalStateException missingClass) { // Spring finds no handler method in such a class either
            return List.of();
        }
    }
}
