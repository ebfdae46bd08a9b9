package io.reactivelock.spring.internal.cache;

import io.reactivelock.LockClient;
import io.reactivelock.shared.internal.bytecode.CacheInventory;
import io.reactivelock.shared.internal.bytecode.CacheInventory.Operation;
import io.reactivelock.shared.internal.bytecode.DatabaseTypes;
import io.reactivelock.shared.internal.bytecode.LoaderInspector;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.pools.BeanDefinitionInspector;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Component;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Gives the application's beans and their cached methods to a {@link CacheInventory}. */
final class CacheBeans {
    private CacheBeans() {}

    /** Finds the operations of one family of annotations. */
    interface Source {
        List<Operation> operationsOf(Method method, Class<?> bean);
    }

    static CacheInventory inspect(ConfigurableListableBeanFactory beans, List<? extends Source> sources) {
        Map<String, Class<?>> types = new HashMap<>();
        Set<String> databases = new HashSet<>();
        Set<String> infrastructure = new HashSet<>();
        boolean usesCachesDirectly = false;
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, bean);
            if (type != null) {
                types.put(bean, ClassUtils.getUserClass(type));
                usesCachesDirectly |= usesCachesDirectly(beans, bean, type);
                boolean hasKnownDependencies = beans.containsSingleton(bean)
                        || (beans.containsBeanDefinition(bean)
                                && beans.getMergedBeanDefinition(bean).isPrototype());
                if (isCacheOrManager(type) || LockClient.class.isAssignableFrom(type)) {
                    infrastructure.add(bean); // it has no rows to offer, whichever store it uses
                } else if (DatabaseTypes.isApi(type) || !hasKnownDependencies) {
                    databases.add(bean);
                }
            }
        }
        Set<String> databaseUsers = new HashSet<>(infrastructure); // the search stops at these beans
        databases.forEach(bean -> addWithDependents(beans, bean, databaseUsers));
        databaseUsers.removeAll(infrastructure);
        Map<Class<?>, Boolean> classes = new HashMap<>();
        types.forEach((bean, type) -> classes.merge(type, databaseUsers.contains(bean), Boolean::logicalOr));
        LoaderInspector inspector = new LoaderInspector(
                classes,
                classes.keySet().stream().filter(CacheBeans::isComponent).toList());
        CacheInventory inventory = new CacheInventory(inspector, usesCachesDirectly);
        for (Class<?> type : classes.keySet()) {
            for (Method method : methodsOf(type)) {
                sources.stream()
                        .flatMap(source -> source.operationsOf(method, type).stream())
                        .forEach(each -> inventory.add(each, type, method));
            }
        }
        return inventory;
    }

    private static void addWithDependents(ConfigurableListableBeanFactory beans, String bean, Set<String> found) {
        if (found.add(bean)) {
            Stream.of(beans.getDependentBeans(bean)).forEach(dependent -> addWithDependents(beans, dependent, found));
        }
    }

    /** Libraries declare their beans in configuration classes, so the other components are the application's. */
    private static boolean isComponent(Class<?> type) {
        return AnnotatedElementUtils.hasAnnotation(type, Component.class)
                && !AnnotatedElementUtils.hasAnnotation(type, Configuration.class);
    }

    /** Includes the interfaces, because a repository has no class of its own. */
    private static List<Method> methodsOf(Class<?> bean) {
        try {
            return Stream.concat(Stream.of(bean), ClassUtils.getAllInterfacesForClassAsSet(bean).stream())
                    .filter(type -> !isSprings(type.getName()))
                    .flatMap(type -> Stream.of(
                            type.isInterface() ? type.getMethods() : ReflectionUtils.getAllDeclaredMethods(type)))
                    .toList();
        } catch (IllegalStateException | LinkageError unloadable) { // such a lazy bean can never be created
            return List.of();
        }
    }

    /** Returns whether an application's bean has a cache or its manager injected, other than to configure caching. */
    private static boolean usesCachesDirectly(ConfigurableListableBeanFactory beans, String bean, Class<?> type) {
        if (isSprings(type.getName())
                || isSprings(LockUse.definer(beans, bean))
                || isCacheOrManager(type)
                || CacheResolver.class.isAssignableFrom(type)) {
            return false;
        }
        if (!beans.containsSingleton(bean)) {
            return beans.containsBeanDefinition(bean)
                    && BeanDefinitionInspector.injects(beans, bean, CacheBeans::isCacheOrManager);
        }
        return Stream.of(beans.getDependenciesForBean(bean))
                .filter(beans::containsBean)
                .map(dependency -> beans.getType(dependency, false))
                .anyMatch(injected -> injected != null && isCacheOrManager(injected));
    }

    private static boolean isSprings(String type) {
        return type.startsWith("org.springframework.") && !type.startsWith("org.springframework.samples.");
    }

    private static boolean isCacheOrManager(Class<?> type) {
        return Cache.class.isAssignableFrom(type)
                || CacheManager.class.isAssignableFrom(type)
                || ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                        .anyMatch(each -> each.getName().matches("javax\\.cache\\.Cache(Manager)?"));
    }
}
