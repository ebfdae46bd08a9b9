package io.reactivelock.spring.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.spring.internal.pools.BeanDefinitionInspector;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.util.ClassUtils;

/**
 * Tells whether an application uses the library, or only has it on the class path. An application of the second kind
 * must start and stay healthy without a store or a schema. The answer only decides how early a mistake shows: a lock that
 * this class has not foreseen fails at its call.
 */
public final class LockUse {
    private static final Pattern OF_STARTER = Pattern.compile("io\\.reactivelock\\.spring\\..*AutoConfiguration.*");
    private static final List<String> LOCKS = List.of(
            "io.reactivelock.LockClient",
            "io.reactivelock.spi.LockBackend",
            "io.reactivelock.blocking.BlockingLockClient",
            "io.reactivelock.recipes.LeaderElection",
            "io.reactivelock.operate.LockOperations");
    private static final String GUARD = "io.reactivelock.fencing.FencingGuard";

    private LockUse() {}

    /** A bean that has found annotated methods. */
    public interface Methods {
        boolean hasAny();

        boolean hasFenced();

        /** Returns the settings that the fenced methods declare, each with the name of its method. */
        default List<Map.Entry<String, LockRequest>> fencedRequests() {
            return List.of();
        }
    }

    public static boolean ofLocks(ConfigurableListableBeanFactory beans) {
        return methods(beans).anyMatch(Methods::hasAny) || LOCKS.stream().anyMatch(type -> isInjected(beans, type));
    }

    /** On JDBC, each lease of a thread is fenced, however it was acquired. */
    public static boolean ofFence(ConfigurableListableBeanFactory beans) {
        return methods(beans).anyMatch(Methods::hasFenced)
                || isInjected(beans, GUARD)
                || (beans.containsBean("fencedDataSources")
                        && LOCKS.stream().anyMatch(type -> isInjected(beans, type)));
    }

    public static Stream<Methods> methods(ConfigurableListableBeanFactory beans) {
        return beans.getBeansOfType(Methods.class, false, false).values().stream();
    }

    /** Tells whether the application defines a bean of a type, or has a bean that needs one, even a lazy bean. */
    private static boolean isInjected(ConfigurableListableBeanFactory beans, String typeName) {
        ClassLoader loader = beans.getBeanClassLoader();
        if (!ClassUtils.isPresent(typeName, loader)) {
            return false;
        }
        Class<?> type = ClassUtils.resolveClassName(typeName, loader);
        List<String> names = List.of(beans.getBeanNamesForType(type, true, false));
        Stream<String> created = names.stream()
                .flatMap(name -> Stream.concat(Stream.of(name), Stream.of(beans.getDependentBeans(name))));
        Stream<String> lazy = Stream.of(beans.getBeanDefinitionNames())
                .filter(name -> !beans.containsSingleton(name)
                        && BeanDefinitionInspector.injects(beans, name, type::isAssignableFrom));
        return !names.isEmpty()
                && Stream.concat(created, lazy)
                        .anyMatch(name ->
                                !OF_STARTER.matcher(definer(beans, name)).matches());
    }

    /** Returns the name of the class whose method defines a bean, or an empty text. */
    public static String definer(ConfigurableListableBeanFactory beans, String name) {
        if (!beans.containsBeanDefinition(name)) {
            return "";
        }
        Method factory = beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition merged
                ? merged.getResolvedFactoryMethod()
                : null;
        if (factory != null) {
            return factory.getDeclaringClass().getName();
        }
        return beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition annotated
                ? annotated.getMetadata().getClassName()
                : "";
    }
}
