package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.pools.BeanDefinitionInspector;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotationPredicates;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Lookup of {@link Locked} annotations. It creates no beans, so it also works during AOT processing. */
final class LockedAnnotations {
    private LockedAnnotations() {}

    static boolean mayBeOn(Class<?> type) {
        return AnnotationUtils.isCandidateClass(type, Locked.class);
    }

    /** {@return the methods of a class that are annotated, directly or through their type} */
    static Set<Method> methods(Class<?> userClass) {
        return mayBeOn(userClass)
                ? MethodIntrospector.selectMethods(
                        userClass, (Method method) -> !find(method, userClass).isEmpty())
                : Set.of();
    }

    /** {@return the class of each bean that has annotated methods and does not exist yet, by the bean's name} */
    static Map<String, Class<?>> uncreated(ConfigurableListableBeanFactory beans) {
        return BeanDefinitionInspector.uncreated(beans, type -> !methods(type).isEmpty());
    }

    /**
     * Returns the annotations of the method, or of the nearest method that it overrides. If there are none and the
     * method is public, returns the annotations of the type.
     */
    static List<MergedAnnotation<Locked>> find(Method method, Class<?> targetClass) {
        Method specific = AopUtils.getMostSpecificMethod(method, targetClass);
        List<MergedAnnotation<Locked>> own = nearest(MergedAnnotations.from(specific, SearchStrategy.TYPE_HIERARCHY));
        return own.isEmpty() && isCoveredByType(specific)
                ? nearest(MergedAnnotations.from(ClassUtils.getUserClass(targetClass), SearchStrategy.TYPE_HIERARCHY))
                : own;
    }

    /** Returns the effective {@link Locked#onBusy}, which {@link Locked#oncePerPeriod} overrides. */
    static Locked.OnBusy onBusy(MergedAnnotation<Locked> annotation) {
        return annotation.getBoolean("oncePerPeriod")
                ? Locked.OnBusy.SKIP
                : annotation.getEnum("onBusy", Locked.OnBusy.class);
    }

    private static boolean isCoveredByType(Method method) {
        int modifiers = method.getModifiers();
        return Modifier.isPublic(modifiers)
                && !Modifier.isStatic(modifiers)
                && !method.isSynthetic()
                && method.getDeclaringClass() != Object.class
                && !ReflectionUtils.isObjectMethod(method);
    }

    /** Keeps only the nearest level, because an overriding method's annotations replace the inherited ones. */
    private static List<MergedAnnotation<Locked>> nearest(MergedAnnotations annotations) {
        return annotations.stream(Locked.class)
                .filter(MergedAnnotationPredicates.firstRunOf(MergedAnnotation::getAggregateIndex))
                .toList();
    }

    /** Pointcut for {@code Locked} methods. It does not validate them, because it also runs during AOT processing. */
    static final class Pointcut extends StaticMethodMatcherPointcut {
        Pointcut() {
            setClassFilter(LockedAnnotations::mayBeOn);
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            return !find(method, targetClass).isEmpty();
        }
    }
}
