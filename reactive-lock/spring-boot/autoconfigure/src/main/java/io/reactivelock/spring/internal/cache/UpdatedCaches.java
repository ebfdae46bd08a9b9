package io.reactivelock.spring.internal.cache;

import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.pools.BeanDefinitionInspector;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The caches that the application updates or evicts. The others hold constant data. Where a cache's name is known only
 * at run time, every cache counts, because a needless miss only costs time.
 */
final class UpdatedCaches {
    private final Set<String> names = new HashSet<>();
    private boolean isAll;

    UpdatedCaches(ConfigurableListableBeanFactory beans, CacheOperationSource source) {
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, bean);
            if (type != null) {
                addOperations(ClassUtils.getUserClass(type), source);
                isAll |= usesCachesDirectly(beans, bean, type);
            }
        }
    }

    boolean includes(CacheOperation read) {
        Set<String> own = read.getCacheNames();
        return isAll || (own.isEmpty() ? !names.isEmpty() : !Collections.disjoint(names, own));
    }

    /** Includes the interfaces, because a repository has no class of its own. */
    private void addOperations(Class<?> type, CacheOperationSource source) {
        Set<Class<?>> types = new HashSet<>(ClassUtils.getAllInterfacesForClassAsSet(type));
        types.add(type);
        for (Class<?> declaring : types) {
            if (!source.isCandidateClass(declaring) || declaring.getName().startsWith("org.springframework.")) {
                continue;
            }
            Method[] methods =
                    declaring.isInterface() ? declaring.getMethods() : ReflectionUtils.getAllDeclaredMethods(declaring);
            for (Method method : methods) {
                Collection<CacheOperation> operations = source.getCacheOperations(method, type);
                for (CacheOperation operation : Objects.requireNonNullElse(operations, List.<CacheOperation>of())) {
                    if (!(operation instanceof CacheableOperation)) {
                        names.addAll(operation.getCacheNames());
                        isAll |= operation.getCacheNames().isEmpty();
                    }
                }
            }
        }
    }

    /** Returns whether an application's bean has a cache or its manager injected, other than to configure caching. */
    private static boolean usesCachesDirectly(ConfigurableListableBeanFactory beans, String bean, Class<?> type) {
        if (type.getName().startsWith("org.springframework.")
                || LockUse.definer(beans, bean).startsWith("org.springframework.")
                || isCacheOrManager(type)
                || CacheResolver.class.isAssignableFrom(type)) {
            return false;
        }
        if (!beans.containsSingleton(bean)) {
            return beans.containsBeanDefinition(bean)
                    && BeanDefinitionInspector.injects(beans, bean, UpdatedCaches::isCacheOrManager);
        }
        return Stream.of(beans.getDependenciesForBean(bean))
                .filter(beans::containsBean)
                .map(dependency -> beans.getType(dependency, false))
                .anyMatch(injected -> injected != null && isCacheOrManager(injected));
    }

    private static boolean isCacheOrManager(Class<?> type) {
        return Cache.class.isAssignableFrom(type) || CacheManager.class.isAssignableFrom(type);
    }
}
