package io.reactivelock.spring.internal.aop;

import io.reactivelock.shared.internal.bytecode.DatabaseTypes;
import io.reactivelock.shared.internal.bytecode.LoaderInspector;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.pools.BeanDefinitionInspector;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.data.repository.Repository;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the stores that a bean depends on, directly or not, and tells whether a method calls them. It follows declared
 * types too, because Spring records no dependency for a provider or a lazy bean. Creates no beans. Not thread-safe.
 */
final class ReachableStores {
    private static final Pattern DOCUMENT_STORE = Pattern.compile("org\\.springframework\\.data\\.(redis|mongodb)\\.");
    private static final Pattern SQL_API = Pattern.compile("javax?\\.sql\\.|jakarta\\.persistence\\.|io\\.r2dbc\\."
            + "|org\\.(springframework\\.(data\\.)?(jdbc|r2dbc)|hibernate|jooq|jdbi|mybatis|apache\\.ibatis)\\."
            + "|org\\.jetbrains\\.exposed\\.|com\\.querydsl\\.(jpa|sql)\\.");
    private static final Pattern WRITE = Pattern.compile("save|insert|update|delete|remove");

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> ends;
    private final Map<String, Class<?>> types = new HashMap<>();
    private final Map<String, List<String>> dependencies = new HashMap<>();

    /** @param ends the beans whose own dependencies do not count, such as pools */
    ReachableStores(ConfigurableListableBeanFactory beans, Set<String> ends) {
        this.beans = beans;
        this.ends = ends;
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = beans.containsSingleton(bean)
                    ? AutoProxyUtils.determineTargetClass(beans, bean)
                    : beans.getType(bean, false);
            if (type != null) {
                types.put(bean, ClassUtils.getUserClass(type));
            }
        }
    }

    /** Returns a bean and all that it depends on. */
    Set<String> from(String bean) {
        Set<String> reached = new TreeSet<>();
        collect(bean, reached);
        return reached;
    }

    private void collect(String bean, Set<String> reached) {
        if (reached.add(bean)) {
            dependencies.computeIfAbsent(bean, this::dependenciesOf).forEach(next -> collect(next, reached));
        }
    }

    /** Stops at the library's own beans, through which every user of a lock reaches the lock store. */
    private List<String> dependenciesOf(String bean) {
        if (ends.contains(bean) || isDocumentRepository(bean) || LockUse.isAutoConfigured(beans, bean)) {
            return List.of();
        }
        List<String> found = new ArrayList<>(List.of(beans.getDependenciesForBean(bean)));
        String[] initializers = beans.containsBeanDefinition(bean)
                ? beans.getMergedBeanDefinition(bean).getDependsOn()
                : null;
        if (initializers != null) {
            found.removeAll(List.of(initializers)); // Boot orders each database client after all migrations
        }
        for (Class<?> injected : declaredBy(bean)) {
            types.forEach((other, type) -> {
                if (injected.isAssignableFrom(type) && !injected.getName().startsWith("java.")) {
                    found.add(other);
                }
            });
        }
        return List.copyOf(found);
    }

    /** Spring's own beans declare every optional collaborator, so the recorded ones count once such a bean exists. */
    private List<Class<?>> declaredBy(String bean) {
        return beans.containsSingleton(bean) && LockUse.definer(beans, bean).startsWith("org.springframework.")
                ? List.of()
                : BeanDefinitionInspector.injectedTypes(beans, bean);
    }

    /**
     * Returns whether a bean may lead anywhere, as a bean of a parent context, a test's mock, the product of a lazy
     * factory, or a bean that looks others up.
     */
    boolean isOpaque(String bean) {
        if (!types.containsKey(bean)) {
            return beans.containsBean(bean);
        }
        return typeOf(bean).getName().contains("$MockitoMock$")
                || (!beans.containsSingleton(bean) && beans.isFactoryBean(bean) && !isDocumentRepository(bean))
                || (!LockUse.isAutoConfigured(beans, bean)
                        && declaredBy(bean).stream().anyMatch(BeanFactory.class::isAssignableFrom));
    }

    /** Returns whether a bean is a Spring Data repository on Redis or MongoDB whose entity has no {@code @Version}. */
    boolean isUnversionedRepository(String bean) {
        if (!isDocumentRepository(bean)) {
            return false;
        }
        Class<?> entity = ResolvableType.forClass(Repository.class, typeOf(bean))
                .getGeneric()
                .toClass();
        List<AnnotatedElement> members = new ArrayList<>(List.of(entity.getMethods()));
        ReflectionUtils.doWithFields(entity, members::add);
        return members.stream()
                .noneMatch(
                        each -> AnnotatedElementUtils.isAnnotated(each, "org.springframework.data.annotation.Version"));
    }

    private boolean isDocumentRepository(String bean) {
        return factoryTypes(bean)
                .map(Class::getName)
                .anyMatch(name -> DOCUMENT_STORE.matcher(name).lookingAt() && name.endsWith("RepositoryFactoryBean"));
    }

    /** Returns the class of a bean's {@code FactoryBean}, if it has one, and its superclasses. */
    private Stream<Class<?>> factoryTypes(String bean) {
        Class<?> factory =
                types.containsKey(bean) ? beans.getType(BeanFactory.FACTORY_BEAN_PREFIX + bean, false) : null;
        return Stream.<Class<?>>iterate(factory, type -> type != null, Class::getSuperclass);
    }

    /** Returns whether a method calls a client of these pools. The SQL is not visible, so a read counts too. */
    boolean uses(String bean, Method method, List<String> pools) {
        Map<Class<?>, Boolean> clients = clientsOf(bean, pools);
        return new LoaderInspector(clients, List.of(typeOf(bean)))
                .findsCall(
                        typeOf(bean),
                        method,
                        (api, _) -> clients.getOrDefault(
                                api, SQL_API.matcher(api.getName()).lookingAt()));
    }

    /** Returns whether a method calls one of a repository's methods that write. */
    boolean writes(String bean, Method method, String repository) {
        return new LoaderInspector(clientsOf(bean, List.of(repository)), List.of(typeOf(bean)))
                .findsCall(
                        typeOf(bean),
                        method,
                        (api, called) -> api.isAssignableFrom(typeOf(repository))
                                && WRITE.matcher(called).lookingAt());
    }

    /** Tells for each type that a bean reaches whether it is a template, repository or mapper of these stores. */
    private Map<Class<?>, Boolean> clientsOf(String bean, List<String> stores) {
        Map<Class<?>, Boolean> clients = new HashMap<>();
        for (String each : from(bean)) {
            boolean isApi =
                    DatabaseTypes.isApi(typeOf(each)) || factoryTypes(each).anyMatch(DatabaseTypes::isApi);
            clients.merge(typeOf(each), isApi && !Collections.disjoint(from(each), stores), Boolean::logicalOr);
        }
        return clients;
    }

    private Class<?> typeOf(String bean) {
        return types.getOrDefault(bean, Object.class);
    }
}
