package io.reactivelock.spring.client;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.resource.ClientResources;
import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Cluster;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.MasterReplica;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Node;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Sentinel;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Standalone;
import org.springframework.boot.data.redis.autoconfigure.DataRedisProperties;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration.LettuceClientConfigurationBuilder;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.StringUtils;

/**
 * Resolver of the Redis server that the application uses. The application's connection factory decides: Lettuce
 * factories are preferred, and among several the {@code @Primary} one. If no factory reveals its address,
 * {@code spring.data.redis} must set it. Otherwise startup fails, because two instances that guessed different servers
 * could both hold the same lock.
 */
final class ApplicationRedis {
    private static final String ACTION = "Set reactive-lock.redis.url=redis://HOST:6379.";

    private final ConfigurableListableBeanFactory beans;
    private final BootSettings settings;

    ApplicationRedis(ConfigurableListableBeanFactory beans, BootSettings settings) {
        this.beans = beans;
        this.settings = settings;
    }

    /**
     * Returns the application's factory, or an equivalent factory that is never started.
     *
     * @throws StartupException if the application's Redis cannot be determined
     */
    LettuceConnectionFactory connectionFactory() {
        Map<String, Object> factories = factories();
        if (factories.size() == 1) {
            Object only = factories.values().iterator().next();
            if (only instanceof LettuceConnectionFactory lettuce) {
                return lettuce;
            }
            if (only instanceof JedisConnectionFactory jedis) {
                return settings.like(jedis);
            }
        }
        if (!settings.nameAnAddress()) {
            throw undecided(factories);
        }
        return settings.connectionFactory();
    }

    private static StartupException undecided(Map<String, Object> factories) {
        if (factories.size() > 1) {
            return new StartupException(
                    "The application has several Redis connection factories (" + String.join(", ", factories.keySet())
                            + "), none of them is @Primary, and spring.data.redis sets no address, so the Redis"
                            + " for the locks is unknown.",
                    ACTION + " Or mark one of the factories as @Primary.");
        }
        String factory = factories.isEmpty()
                ? "has no Redis connection factory"
                : "has a Redis connection factory that does not expose its address ("
                        + factories.values().iterator().next().getClass().getName() + ")";
        return new StartupException(
                "The application " + factory + ", and spring.data.redis sets no address, so the Redis for the locks is"
                        + " unknown.",
                ACTION + " Or set spring.data.redis.url. In a test, @AutoConfigureReactiveLock of"
                        + " reactive-lock-spring-boot-test provides in-memory locks.");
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
        boolean isNamed = settings.nameAnAddress() || beans.getBeanNamesForType(RedisConfiguration.class).length > 0;
        preferIfAny(all, name -> is(name, ApplicationRedis::isMadeByBoot) == isNamed);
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

    private static boolean isMadeByBoot(BeanDefinition definition) {
        Method method = definition instanceof RootBeanDefinition bean ? bean.getResolvedFactoryMethod() : null;
        return method != null && method.getDeclaringClass().getPackage() == DataRedisProperties.class.getPackage();
    }

    /**
     * Boot's Redis settings: the connection details and {@code spring.data.redis}. They are used if the application
     * does not use Lettuce.
     *
     * @param isAddressSet whether the URL, host or port property is set
     */
    record BootSettings(
            DataRedisConnectionDetails details,
            DataRedisProperties properties,
            boolean isAddressSet,
            @Nullable ClientResources resources) {
        static BootSettings of(
                DataRedisConnectionDetails details,
                DataRedisProperties properties,
                Environment environment,
                @Nullable ClientResources resources) {
            boolean isAddressSet = Stream.of("url", "host", "port")
                    .anyMatch(property -> environment.containsProperty("spring.data.redis." + property));
            return new BootSettings(details, properties, isAddressSet, resources);
        }

        /** Returns whether an address is configured, as opposed to the default of localhost. */
        boolean nameAnAddress() {
            boolean isByProperties =
                    details.getClass().getPackageName().equals(DataRedisProperties.class.getPackageName());
            return details.getSentinel() != null
                    || details.getCluster() != null
                    || details.getMasterReplica() != null
                    || (details.getStandalone() != null && (isAddressSet || !isByProperties));
        }

        LettuceConnectionFactory connectionFactory() {
            String url = properties.getUrl();
            boolean ssl = details.getSslBundle() != null || (url != null && url.startsWith("rediss:"));
            return new LettuceConnectionFactory(address(details), client(ssl));
        }

        /** Returns a Lettuce factory for the Jedis factory's server. Client options come from these settings. */
        LettuceConnectionFactory like(JedisConnectionFactory jedis) {
            RedisConfiguration address = jedis.getSentinelConfiguration();
            if (address == null) {
                address = jedis.getClusterConfiguration();
            }
            if (address == null) {
                address = Objects.requireNonNull(
                        jedis.getStandaloneConfiguration(), "a Jedis factory without an address");
            }
            return new LettuceConnectionFactory(address, client(jedis.isUseSsl()));
        }

        private static RedisConfiguration address(DataRedisConnectionDetails details) {
            RedisPassword password = RedisPassword.of(details.getPassword());
            Sentinel sentinel = details.getSentinel();
            if (sentinel != null) {
                RedisSentinelConfiguration address = new RedisSentinelConfiguration();
                address.master(sentinel.getMaster());
                sentinel.getNodes().forEach(node -> address.sentinel(redisNode(node)));
                address.setSentinelUsername(sentinel.getUsername());
                address.setSentinelPassword(RedisPassword.of(sentinel.getPassword()));
                address.setUsername(details.getUsername());
                address.setPassword(password);
                address.setDatabase(sentinel.getDatabase());
                return address;
            }
            Cluster cluster = details.getCluster();
            if (cluster != null) {
                RedisClusterConfiguration address = new RedisClusterConfiguration();
                cluster.getNodes().forEach(node -> address.addClusterNode(redisNode(node)));
                address.setUsername(details.getUsername());
                address.setPassword(password);
                return address;
            }
            if (details.getMasterReplica() != null) {
                return masterReplica(details.getMasterReplica());
            }
            RedisStandaloneConfiguration address = new RedisStandaloneConfiguration();
            Standalone standalone =
                    Objects.requireNonNull(details.getStandalone(), "connection details without an address");
            address.setHostName(standalone.getHost());
            address.setPort(standalone.getPort());
            address.setDatabase(standalone.getDatabase());
            address.setUsername(details.getUsername());
            address.setPassword(password);
            return address;
        }

        /** Returns a configuration that {@link LockRedisClient} rejects, as for the application's own factory. */
        private static RedisConfiguration masterReplica(MasterReplica servers) {
            Node first = servers.getNodes().get(0);
            return new RedisStaticMasterReplicaConfiguration(first.host(), first.port());
        }

        private static RedisNode redisNode(Node node) {
            return new RedisNode(node.host(), node.port());
        }

        private LettuceClientConfiguration client(boolean ssl) {
            LettuceClientConfigurationBuilder builder = LettuceClientConfiguration.builder();
            if (ssl) {
                builder.useSsl();
            }
            if (properties.getTimeout() != null) {
                builder.commandTimeout(properties.getTimeout());
            }
            if (StringUtils.hasText(properties.getClientName())) {
                builder.clientName(properties.getClientName());
            }
            if (resources != null) {
                builder.clientResources(resources);
            }
            return builder.clientOptions(options()).build();
        }

        private ClientOptions options() {
            ClientOptions.Builder options = ClientOptions.builder().timeoutOptions(TimeoutOptions.enabled());
            if (properties.getConnectTimeout() != null) {
                options.socketOptions(SocketOptions.builder()
                        .connectTimeout(properties.getConnectTimeout())
                        .build());
            }
            SslBundle bundle = details.getSslBundle();
            if (bundle != null) {
                options.sslOptions(ssl(bundle));
            }
            return options.build();
        }

        private static SslOptions ssl(SslBundle bundle) {
            SslOptions.Builder ssl = SslOptions.builder()
                    .keyManager(bundle.getManagers().getKeyManagerFactory())
                    .trustManager(bundle.getManagers().getTrustManagerFactory());
            if (bundle.getOptions().getCiphers() != null) {
                ssl.cipherSuites(bundle.getOptions().getCiphers());
            }
            if (bundle.getOptions().getEnabledProtocols() != null) {
                ssl.protocols(bundle.getOptions().getEnabledProtocols());
            }
            return ssl.build();
        }
    }
}
