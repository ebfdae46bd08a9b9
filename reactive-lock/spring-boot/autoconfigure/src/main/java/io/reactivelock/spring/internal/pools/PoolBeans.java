package io.reactivelock.spring.internal.pools;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.context.annotation.Lazy;

/**
 * Knows the application's pool beans of one type: which of them is primary, and which the post-processor has missed.
 *
 * @param <S> the type of a connection source: {@code DataSource} or {@code ConnectionFactory}
 */
final class PoolBeans<S> {
    private final ConfigurableListableBeanFactory beans;
    private final FencedPools pools;
    private final Class<S> type;
    private final Set<String> processed = ConcurrentHashMap.newKeySet();

    PoolBeans(ConfigurableListableBeanFactory beans, FencedPools pools, Class<S> type) {
        this.beans = beans;
        this.pools = pools;
        this.type = type;
    }

    void markProcessed(String name) {
        processed.add(name);
    }

    boolean isDeclaredByClass(String name) {
        if (!beans.containsBeanDefinition(name)) {
            return false;
        }
        BeanDefinition definition = beans.getMergedBeanDefinition(name);
        Class<?> declared = definition.getResolvableType().toClass();
        return type.isAssignableFrom(declared) && !declared.isInterface();
    }

    /**
     * Creates the pools that are lazy only because of global lazy initialisation. Then reports the pool beans that were
     * created before this post-processor, or that do not exist yet.
     */
    void reportUnprocessed() {
        Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(name -> beans.findAnnotationOnBean(name, Lazy.class, false) == null)
                .forEach(name -> BeanDefinitionInspector.created(beans, name, type));
        unprocessedBeans()
                .forEach(name -> pools.addUnproxied(
                        name, beans.containsSingleton(name) ? PoolState.TOO_EARLY : PoolState.UNASKED));
    }

    /**
     * Reports the pool beans that were created before this post-processor, without creating any. It skips factory
     * beans, which may not have created their pool yet.
     */
    void reportEarly() {
        unprocessedBeans()
                .filter(name -> beans.containsSingleton(name) && !beans.isFactoryBean(name))
                .forEach(name -> pools.addUnproxied(name, PoolState.TOO_EARLY));
    }

    private Stream<String> unprocessedBeans() {
        return names().stream()
                .filter(name -> !processed.contains(name))
                // A refresh-scoped proxy is not post-processed, but each of its targets is.
                .filter(name -> !beans.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name)));
    }

    /** Returns whether a source is a bean or a {@link PoolProxy}. */
    boolean isKnown(S source) {
        return source instanceof PoolProxy
                || names().stream().anyMatch(name -> beans.containsSingleton(name) && beans.getBean(name) == source);
    }

    /** Returns whether autowiring would choose this bean. Spring cannot resolve that while the bean is in creation. */
    boolean isMain(String name) {
        List<String> names = preferring(names(), BeanDefinition::isAutowireCandidate);
        names = preferring(names, bean -> !(bean instanceof AbstractBeanDefinition own) || own.isDefaultCandidate());
        names = preferring(names, BeanDefinition::isPrimary);
        names = preferring(names, bean -> !bean.isFallback());
        return names.equals(List.of(name));
    }

    /** Returns the names of all pool beans of this type. */
    List<String> names() {
        return List.of(beans.getBeanNamesForType(type, true, false));
    }

    private List<String> preferring(List<String> names, Predicate<BeanDefinition> property) {
        List<String> preferred = names.stream()
                .filter(name ->
                        beans.containsBeanDefinition(name) && property.test(beans.getMergedBeanDefinition(name)))
                .toList();
        return preferred.isEmpty() ? names : preferred;
    }
}
