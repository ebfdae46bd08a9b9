package io.reactivelock.spring.internal.redis;

import io.lettuce.core.AbstractRedisClient;
import io.reactivelock.shared.internal.Warnings;
import io.reactivelock.spring.internal.StartupException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ReflectionUtils;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Finds the server of an application with Spring Data Redis. The application's connection factory decides: Lettuce
 * factories are preferred, and among several the {@code @Primary} one. If no factory reveals its address,
 * {@code spring.data.redis} must set it. Otherwise startup fails, because two instances that guessed different servers
 * could both hold the same lock.
 */
record ApplicationRedis(ConfigurableListableBeanFactory beans, RedisSettings settings) {
    static final String CREATE_CLIENT = "createClient";
    static final String CONFIGURATION = "configuration";

    private static final Logger LOG = Loggers.getLogger(ApplicationRedis.class);

    /**
     * Creates a client with the settings of the application's factory.
     *
     * @throws StartupException if the application's Redis cannot be determined
     */
    AbstractRedisClient createClient() {
        Map<String, Object> factories = factories();
        if (factories.size() == 1) {
            Object only = factories.values().iterator().next();
            if (only instanceof LettuceConnectionFactory lettuce) {
                return createClient(lettuce);
            }
            if (only instanceof JedisConnectionFactory jedis) {
                return createClient(toLettuce(jedis));
            }
        }
        if (!settings.address().isSet() && (!factories.isEmpty() || isConfiguredByBoot())) {
            throw unknownServer(factories);
        }
        return settings.createClient();
    }

    private static StartupException unknownServer(Map<String, Object> factories) {
        return new StartupException(
                "The Redis for the locks is unknown, because spring.data.redis sets no address, and the application has"
                        + " no single Lettuce or Jedis connection factory among " + factories.keySet() + ".",
                "Set reactive-lock.redis.url=redis://HOST:6379 or spring.data.redis.url, or mark one such factory as"
                        + " @Primary. In a test, @AutoConfigureReactiveLock from reactive-lock-spring-boot-test"
                        + " provides in-memory locks.");
    }

    /** Looks up both interfaces, because a bean method may declare either one and return a Lettuce factory. */
    private Map<String, Object> factories() {
        Map<String, Object> all = new LinkedHashMap<>();
        for (Class<?> type : List.of(RedisConnectionFactory.class, ReactiveRedisConnectionFactory.class)) {
            all.putAll(BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type, false, true));
        }
        all.keySet().removeIf(name -> is(name, definition -> !definition.isAutowireCandidate()));
        preferIfAny(all, name -> all.get(name) instanceof LettuceConnectionFactory);
        preferIfAny(all, name -> is(name, BeanDefinition::isPrimary));
        // Boot adds its own factory next to an application's reactive one. Without an address, it uses localhost.
        boolean hasAddress =
                settings.address().isSet() || beans.getBeanNamesForType(RedisConfiguration.class).length > 0;
        preferIfAny(all, name -> is(name, this::isMadeByBoot) == hasAddress);
        return all;
    }

    private static void preferIfAny(Map<String, Object> factories, Predicate<String> preferred) {
        List<String> names = factories.keySet().stream().filter(preferred).toList();
        if (!names.isEmpty()) {
            factories.keySet().retainAll(names);
        }
    }

    private boolean is(String name, Predicate<BeanDefinition> property) {
        return beans.containsBeanDefinition(name) && property.test(beans.getMergedBeanDefinition(name));
    }

    private boolean isMadeByBoot(BeanDefinition definition) {
        Method method = definition instanceof RootBeanDefinition bean ? bean.getResolvedFactoryMethod() : null;
        return method != null && RedisDetails.isBootClass(method.getDeclaringClass());
    }

    private boolean isConfiguredByBoot() {
        return Stream.of(beans.getBeanDefinitionNames()).anyMatch(name -> is(name, this::isMadeByBoot));
    }

    /** Returns a factory for the same server, which is never started. Client options come from the settings. */
    private LettuceConnectionFactory toLettuce(JedisConnectionFactory jedis) {
        RedisConfiguration address = Stream.<@Nullable RedisConfiguration>of(
                        jedis.getSentinelConfiguration(),
                        jedis.getClusterConfiguration(),
                        jedis.getStandaloneConfiguration())
                .flatMap(Stream::ofNullable)
                .findFirst()
                .orElseThrow();
        var client = LettuceClientConfiguration.builder()
                .commandTimeout(settings.timeout())
                .clientOptions(settings.options());
        settings.clientName().ifPresent(client::clientName);
        settings.resources().ifPresent(client::clientResources);
        if (jedis.isUseSsl()) {
            client.useSsl();
        }
        return new LettuceConnectionFactory(address, client.build());
    }

    /**
     * Lets the factory create the client, because its getters do not expose every address and user name, and a subclass
     * may create clients differently. The method for this is protected.
     */
    private static AbstractRedisClient createClient(LettuceConnectionFactory factory) {
        if (factory instanceof ScopedObject) {
            LOG.warn("The locks keep the address and credentials that the Redis connection factory has now, even"
                    + " after its scope is refreshed. To rotate credentials, give the factory a"
                    + " RedisCredentialsProviderFactory");
        }
        if (isStaticMasterReplica(factory)) {
            throw RedisAddress.staticMasterReplica();
        }
        Method create = Objects.requireNonNull(
                ReflectionUtils.findMethod(LettuceConnectionFactory.class, CREATE_CLIENT), CREATE_CLIENT);
        ReflectionUtils.makeAccessible(create);
        return (AbstractRedisClient) Objects.requireNonNull(ReflectionUtils.invokeMethod(create, factory));
    }

    /** Exists only for a clear error message. Without it, the client has no address and every connect fails. */
    private static boolean isStaticMasterReplica(LettuceConnectionFactory factory) {
        Field configuration = ReflectionUtils.findField(LettuceConnectionFactory.class, CONFIGURATION);
        if (configuration == null) {
            Warnings.logOnce(
                    "This version of Spring Data Redis hides its configuration. Make sure that it is not a static"
                            + " master-replica list, with which the locks cannot follow a failover");
            return false;
        }
        ReflectionUtils.makeAccessible(configuration);
        return ReflectionUtils.getField(configuration, factory) instanceof RedisStaticMasterReplicaConfiguration;
    }
}
