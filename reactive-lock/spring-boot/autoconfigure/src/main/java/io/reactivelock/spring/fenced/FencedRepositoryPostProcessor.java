package io.reactivelock.spring.fenced;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.spring.Fenced;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.BeanReference;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.data.mapping.PersistentEntity;
import org.springframework.data.r2dbc.core.R2dbcEntityOperations;
import org.springframework.data.r2dbc.repository.support.R2dbcRepositoryFactoryBean;
import org.springframework.data.repository.core.RepositoryInformation;
import org.springframework.data.repository.core.support.RepositoryFactoryBeanSupport;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;

/** Post-processor that adds the fencing advice to {@link Fenced} R2DBC repositories before they are proxied. */
record FencedRepositoryPostProcessor(ConfigurableListableBeanFactory beans) implements BeanPostProcessor {
    private static final String OPERATIONS = "entityOperations";

    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        if (bean instanceof R2dbcRepositoryFactoryBean<?, ?, ?> repository) {
            fence(repository, beanName);
        } else {
            requireUnfenced(bean);
        }
        return bean;
    }

    private void fence(R2dbcRepositoryFactoryBean<?, ?, ?> repository, String beanName) {
        Supplier<String> idProperty = () -> {
            PersistentEntity<?, ?> entity = repository.getPersistentEntity();
            return entity.getRequiredIdProperty().getName();
        };
        repository.addRepositoryFactoryCustomizer(factory ->
                factory.addRepositoryProxyPostProcessor((proxy, information) -> {
                    Map<Method, FencedMethod> methods = FencedMethod.allOf(information, idProperty);
                    if (!methods.isEmpty()) {
                        DatabaseClient client = client(beanName);
                        proxy.addAdvice(new FencedInterceptor(
                                methods, client, guard(information, client), transactions(client)));
                    }
                }));
    }

    /**
     * Returns any guard, preferably one for the same kind of server. The check runs on the write's connection, so it
     * always reaches the right database.
     */
    private R2dbcFencingGuard guard(RepositoryInformation information, DatabaseClient client) {
        boolean isMySql = R2dbcPool.isMySql(client.getConnectionFactory());
        return beans.getBeanProvider(R2dbcFencingGuard.class).stream()
                .min(Comparator.comparing(guard -> isForMySql(guard) != isMySql))
                .orElseThrow(
                        () -> new IllegalStateException(
                                information.getRepositoryInterface().getName()
                                        + " is @Fenced, which needs a bean of type R2dbcFencingGuard; define one, or remove @Fenced"));
    }

    private static boolean isForMySql(R2dbcFencingGuard guard) {
        return guard.fence() instanceof ConnectionFactory pool && R2dbcPool.isMySql(pool);
    }

    /** Returns the repository's own client, because an application may have several databases. */
    private DatabaseClient client(String beanName) {
        Object operations = beans.containsBeanDefinition(beanName)
                ? beans.getMergedBeanDefinition(beanName).getPropertyValues().get(OPERATIONS)
                : null;
        if (operations instanceof RuntimeBeanReference reference && reference.getBeanType() != null) {
            operations = beans.getBean(reference.getBeanType());
        } else if (operations instanceof BeanReference reference) {
            operations = beans.getBean(reference.getBeanName());
        }
        return operations instanceof R2dbcEntityOperations own
                ? own.getDatabaseClient()
                : beans.getBean(DatabaseClient.class);
    }

    /** Returns the manager of the client's connections. With another manager, the check reports no transaction. */
    private ReactiveTransactionManager transactions(DatabaseClient client) {
        return beans.getBeanProvider(R2dbcTransactionManager.class).stream()
                .filter(manager -> manager.getConnectionFactory() == client.getConnectionFactory())
                .findFirst()
                .<ReactiveTransactionManager>map(manager -> manager)
                .orElseGet(() -> beans.getBean(ReactiveTransactionManager.class));
    }

    private static void requireUnfenced(Object bean) {
        Class<?> type =
                bean instanceof RepositoryFactoryBeanSupport<?, ?, ?> other ? other.getObjectType() : bean.getClass();
        if (AnnotatedElementUtils.hasAnnotation(type, Fenced.class)) {
            throw new IllegalStateException(
                    "@Fenced applies only to Spring Data R2DBC repositories and their entities, but was found on "
                            + type.getName());
        }
    }
}
