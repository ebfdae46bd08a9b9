package io.reactivelock.spring.locked;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.aop.LockedAnnotations;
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
 * Warns at startup if retry advice runs inside the lock, where every attempt reuses the lease even after it is lost.
 *
 * <p>The order is not corrected automatically: no value lies between the defaults of Spring Retry and
 * {@code @Transactional}, and moving the retry outwards would run its recovery method without the lock. Spring
 * Framework's own {@code @Retryable} is always outermost, and needs no check.
 *
 * @param order the order of the lock advice
 */
record RetryOrderChecker(ConfigurableListableBeanFactory beans, int order) implements SmartInitializingSingleton {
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
     * @param advice the class name of the {@link Ordered} bean that applies the retries
     */
    private record Library(String annotation, String advice, String setting) {}

    @Override
    public void afterSingletonsInstantiated() {
        for (Library library : LIBRARIES) {
            List<String> methods = runsInsideLock(library) ? findRetryMethods(library) : List.of();
            if (!methods.isEmpty()) {
                LOG.warn(
                        "The retries of {} run inside the lock, so every retry fails once the lease is lost. To"
                                + " acquire the lock again for each attempt, set {}",
                        methods,
                        library.setting().replace("ORDER", String.valueOf(order - 1L)));
            }
        }
    }

    /** An equal order counts as inside, because the result then depends on bean registration order. */
    private boolean runsInsideLock(Library library) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(library.advice(), loader)
                && Stream.of(beans.getBeanNamesForType(
                                ClassUtils.resolveClassName(library.advice(), loader), false, false))
                        .anyMatch(name -> beans.getBean(name) instanceof Ordered advice && advice.getOrder() >= order);
    }

    /** Reads the bean definitions, so that it also finds lazy beans. */
    private List<String> findRetryMethods(Library library) {
        return Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                .flatMap(name -> findRetryMethods(library, name).stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Ignores a lazy bean whose classes cannot be loaded, because it can never be created. */
    private List<String> findRetryMethods(Library library, String bean) {
        try {
            return Stream.ofNullable(AutoProxyUtils.determineTargetClass(beans, bean))
                    .<Class<?>>map(ClassUtils::getUserClass)
                    .flatMap(type -> LockedAnnotations.methods(type).stream()
                            .filter(method -> hasAnnotation(method, type, library.annotation()))
                            .map(method -> ClassUtils.getQualifiedMethodName(method, type)))
                    .toList();
        } catch (BeansException | IllegalStateException | TypeNotPresentException | LinkageError unloadable) {
            return List.of();
        }
    }

    private static boolean hasAnnotation(Method method, Class<?> type, String annotation) {
        return Stream.of(method, type)
                .anyMatch(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)
                        .isPresent(annotation));
    }
}
