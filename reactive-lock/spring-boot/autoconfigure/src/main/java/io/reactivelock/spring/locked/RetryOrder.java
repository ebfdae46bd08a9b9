package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Warns at startup of retries that run inside the lock, where each try has the same lease, even after its loss.
 *
 * <p>The starter does not change the order itself. No number lies between the default orders of Spring Retry and of
 * transactions, and a fallback that writes would lose its lock in silence if the retry moved outside. Spring's own
 * {@code @Retryable} needs no check, because it always wraps all other advice.
 *
 * @param order the order of the lock's advice
 */
record RetryOrder(ConfigurableListableBeanFactory beans, int order) implements SmartInitializingSingleton {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private static final List<Library> LIBRARIES = List.of(
            new Library(
                    "org.springframework.retry.annotation.Retryable",
                    "org.springframework.retry.annotation.RetryConfiguration",
                    "@EnableRetry(order = ORDER)"),
            new Library(
                    "io.github.resilience4j.retry.annotation.Retry",
                    "io.github.resilience4j.spring6.retry.configure.RetryAspect",
                    "resilience4j.retry.retry-aspect-order=ORDER"));

    /**
     * @param advice the class of the bean that has the order of the retries
     */
    private record Library(String annotation, String advice, String setting) {}

    @Override
    public void afterSingletonsInstantiated() {
        for (Library library : LIBRARIES) {
            List<String> methods = isInside(library) ? retried(library) : List.of();
            if (!methods.isEmpty()) {
                LOG.warn(
                        "The retries of {} run inside the lock, so after a lost lease each further try fails too. To take"
                                + " the lock again for each try, set {}",
                        methods,
                        library.setting().replace("ORDER", String.valueOf(order - 1L)));
            }
        }
    }

    /** With equal orders, the order of the beans decides, on which nobody should rely. */
    private boolean isInside(Library library) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(library.advice(), loader)
                && Stream.of(beans.getBeanNamesForType(
                                ClassUtils.resolveClassName(library.advice(), loader), false, false))
                        .anyMatch(name -> beans.getBean(name) instanceof Ordered advice && advice.getOrder() >= order);
    }

    /** Reads the bean definitions, so that it also finds lazy beans. */
    private List<String> retried(Library library) {
        return Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .flatMap(name -> retried(library, name).stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** A lazy bean whose classes do not load can never be created, so it has no retries. */
    private List<String> retried(Library library, String bean) {
        try {
            return Stream.ofNullable(AutoProxyUtils.determineTargetClass(beans, bean))
                    .<Class<?>>map(ClassUtils::getUserClass)
                    .flatMap(type -> LockedAnnotations.methods(type).stream()
                            .filter(method -> has(method, type, library.annotation()))
                            .map(method -> ClassUtils.getQualifiedMethodName(method, type)))
                    .toList();
        } catch (BeansException | IllegalStateException | TypeNotPresentException | LinkageError unloadable) {
            return List.of();
        }
    }

    private static boolean has(Method method, Class<?> type, String annotation) {
        return Stream.of(method, type)
                .anyMatch(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)
                        .isPresent(annotation));
    }
}
