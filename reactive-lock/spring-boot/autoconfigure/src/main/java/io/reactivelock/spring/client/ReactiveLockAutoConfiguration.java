package io.reactivelock.spring.client;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LockClientCustomizer;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.client.StartUp.LockWarmUp;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.StrippingBindHandler;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Auto-configuration of a {@link LockClient} on the available {@link LockBackend}, and of {@link LockProfiles}. Closing
 * the context closes the client and waits until its locks are released. The client takes no other part in the context's
 * lifecycle, so locks keep working while the context is paused.
 */
@AutoConfiguration(
        after = {
            ChosenStoreAutoConfiguration.class,
            JdbcLockAutoConfiguration.class,
            MySqlLockAutoConfiguration.class,
            PostgresLockAutoConfiguration.class,
            RedisLockAutoConfiguration.class
        })
@ConditionalOnEnabled("reactive-lock.enabled")
@EnableConfigurationProperties(ReactiveLockProperties.class)
public final class ReactiveLockAutoConfiguration {
    private static final Logger LOG = Loggers.getLogger(ReactiveLockAutoConfiguration.class);

    ReactiveLockAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    LockProfiles reactiveLockProfiles(ReactiveLockProperties properties, Environment environment) {
        return ProfileRequests.profiles(properties, environment);
    }

    @Bean(destroyMethod = "close")
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(LockBackend.class)
    LockClient reactiveLockClient(
            ConfigurableListableBeanFactory beans,
            ObjectProvider<LockBackend> backend,
            ObjectProvider<MissingStore> missing,
            ObjectProvider<LockSchema> schema,
            ReactiveLockProperties properties,
            ObjectProvider<LockObserver> observers,
            ObjectProvider<LockClientCustomizer> customizers) {
        LockClientOptions options = properties
                .client()
                .options()
                .observer(LockObserver.all(observers.orderedStream().toArray(LockObserver[]::new)));
        // A provider records no dependency, so the backend's own resources could close before the client.
        for (String name : beans.getBeanNamesForType(LockBackend.class, false, false)) {
            beans.registerDependentBean(name, "reactiveLockClient");
        }
        LockBackend store = backend.getIfAvailable(() -> missing.getObject().backend());
        reportStore(beans, store);
        LockSchema managed = schema.getIfAvailable();
        return customized(
                LockClient.create(managed == null ? store : managed.decorate(store), options),
                customizers.orderedStream().toList());
    }

    /**
     * Logs which lock store is in use, and rejects the properties of others. Adding a dependency can change it, and
     * instances with different stores do not exclude each other.
     */
    private static void reportStore(ConfigurableListableBeanFactory beans, LockBackend store) {
        for (String name : beans.getBeanNamesForType(LockBackend.class, false, false)) {
            if (store.equals(beans.getSingleton(name))) {
                String description = beans.containsBeanDefinition(name)
                        ? beans.getBeanDefinition(name).getDescription()
                        : null;
                LOG.info(
                        "The lock store is {} ({})",
                        description == null ? "the bean '" + name + "'" : description,
                        store.getClass().getSimpleName());
                StoreProperties.rejectIgnored(beans, name, store);
            }
        }
    }

    @Bean
    ShutdownOrder reactiveLockClientShutdownOrder(ConfigurableListableBeanFactory beans) {
        return new ShutdownOrder(beans);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ConfigurationPropertiesBindHandlerAdvisor reactiveLockPropertyBinding(Environment environment) {
        return parent -> new StrippingBindHandler(new TestServerVariableFilter(parent), environment);
    }

    private static LockClient customized(LockClient client, List<LockClientCustomizer> customizers) {
        LockClient customized = client;
        try {
            for (LockClientCustomizer customizer : customizers) {
                customized = customizer.customize(customized);
            }
            return customized;
        } catch (RuntimeException e) {
            // The client will not become a bean, so Spring will not close it.
            client.close().subscribe();
            throw e;
        }
    }

    @Bean
    SchemaCheck reactiveLockSchemaCheck(ConfigurableListableBeanFactory beans) {
        return new SchemaCheck(beans);
    }

    /** Also warms up a client that the application defines. Declared after the client, which its condition needs. */
    @Bean
    @ConditionalOnSingleCandidate(LockClient.class)
    LockWarmUp reactiveLockWarmUp(ConfigurableListableBeanFactory beans, ReactiveLockProperties properties) {
        return new LockWarmUp(beans, properties.warmUp(), properties.warmUpTimeout());
    }
}
