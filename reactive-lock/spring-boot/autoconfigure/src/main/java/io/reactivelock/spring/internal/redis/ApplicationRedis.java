package io.reactivelock.spring.internal.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.spring.internal.StartupException;
import java.lang.reflect.Method;
import java.time.Duration;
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
import org.springframework.boot.context.properties.bind.Binder;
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
public final class ApplicationRedis {
    private static final String ACTION = "Set reactive-lock.redis.url=redis://HOST:6379.";

    private final ConfigurableListableBeanFactory beans;
    private final BootSettings settings;

    public ApplicationRedis(ConfigurableListableBeanFactory beans, BootSettings settings) {
        this.beans = beans;
        this.settings = settings;
    }

    /**
     * Returns the application's factory, or an equivalent factory that is never started.
     *
     * @throws StartupException if the application's Redis cannot be determined
     */
    public LettuceConnectionFactory connectionFactory() {
        Map<String, Object> factories = factories();
        if (factories.size() == 1) {
            Object only = factories.values().iterator().next();
            if (only instanceof LettuceConnectionFactory lettuce) {
                return lettuce;
            }
            if (only instanceof JedisConnectionFactory jedis) {
                return settings.toLettuce(jedis);
            }
        }
        if (!settings.hasAddress()) {
            throw unknownServer(factories);
        }
        return settings.connectionFactory();
    }

    private static StartupException unknownServer(Map<String, Object> factories) {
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
                ACTION + " Or set spring.data.redis.url. In a test, @AutoConfigureReactiveLock from"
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
        boolean hasAddress = settings.hasAddress() || beans.getBeanNamesForType(RedisConfiguration.class).length > 0;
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
        return method != null && settings.details().isBootClass(method.getDeclaringClass());
    }

    /**
     * Boot's Redis settings: the connection details and {@code spring.data.redis}. They are used if the application
     * does not use Lettuce.
     */
    public record BootSettings(
            RedisDetails details,
            Environment environment,
            @Nullable ClientResources resources) {
        private <T> @Nullable T property(String name, Class<T> type) {
            return Binder.get(environment)
                    .bind("spring.data.redis." + name, type)
                    .orElse(null);
        }

        /** Returns whether an address is configured, as opposed to the default of localhost. */
        boolean hasAddress() {
            Object bean = details.target();
            boolean isDefault = bean != null
                    && details.isBootClass(bean.getClass())
                    && Stream.of("url", "host", "port")
                            .noneMatch(property -> environment.containsProperty("spring.data.redis." + property));
            return details.part("getSentinel") != null
                    || details.part("getCluster") != null
                    || details.part("getMasterReplica") != null
                    || (details.part("getStandalone") != null && !isDefault);
        }

        LettuceConnectionFactory connectionFactory() {
            String url = property("url", String.class);
            boolean ssl = sslBundle() != null || (url != null && url.startsWith("rediss:"));
            return new LettuceConnectionFactory(address(), client(ssl));
        }

        private @Nullable SslBundle sslBundle() {
            return details.get("getSslBundle", SslBundle.class);
        }

        /** Returns a Lettuce factory for the Jedis factory's server. Client options come from these settings. */
        LettuceConnectionFactory toLettuce(JedisConnectionFactory jedis) {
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

        private RedisConfiguration address() {
            String username = details.get("getUsername", String.class);
            RedisPassword password = RedisPassword.of(details.get("getPassword", String.class));
            RedisDetails sentinel = details.part("getSentinel");
            if (sentinel != null) {
                RedisSentinelConfiguration address = new RedisSentinelConfiguration();
                address.master(sentinel.require("getMaster", String.class));
                sentinel.nodes().forEach(address::sentinel);
                address.setSentinelUsername(sentinel.get("getUsername", String.class));
                address.setSentinelPassword(RedisPassword.of(sentinel.get("getPassword", String.class)));
                address.setUsername(username);
                address.setPassword(password);
                address.setDatabase(sentinel.require("getDatabase", Integer.class));
                return address;
            }
            RedisDetails cluster = details.part("getCluster");
            if (cluster != null) {
                RedisClusterConfiguration address = new RedisClusterConfiguration();
                cluster.nodes().forEach(address::addClusterNode);
                address.setUsername(username);
                address.setPassword(password);
                return address;
            }
            RedisDetails masterReplica = details.part("getMasterReplica");
            if (masterReplica != null) {
                // LockRedisClient rejects this configuration, as for the application's own factory.
                RedisNode first = masterReplica.nodes().get(0);
                return new RedisStaticMasterReplicaConfiguration(
                        Objects.requireNonNull(first.getHost()), Objects.requireNonNull(first.getPort()));
            }
            RedisStandaloneConfiguration address = new RedisStandaloneConfiguration();
            RedisDetails standalone =
                    Objects.requireNonNull(details.part("getStandalone"), "connection details without an address");
            address.setHostName(standalone.require("getHost", String.class));
            address.setPort(standalone.require("getPort", Integer.class));
            address.setDatabase(standalone.require("getDatabase", Integer.class));
            address.setUsername(username);
            address.setPassword(password);
            return address;
        }

        private LettuceClientConfiguration client(boolean ssl) {
            LettuceClientConfigurationBuilder builder = LettuceClientConfiguration.builder();
            if (ssl) {
                builder.useSsl();
            }
            Duration timeout = property("timeout", Duration.class);
            if (timeout != null) {
                builder.commandTimeout(timeout);
            }
            String name = property("client-name", String.class);
            if (StringUtils.hasText(name)) {
                builder.clientName(name);
            }
            if (resources != null) {
                builder.clientResources(resources);
            }
            return builder.clientOptions(options()).build();
        }

        private ClientOptions options() {
            ClientOptions.Builder options = ClientOptions.builder().timeoutOptions(TimeoutOptions.enabled());
            Duration connectTimeout = property("connect-timeout", Duration.class);
            if (connectTimeout != null) {
                options.socketOptions(
                        SocketOptions.builder().connectTimeout(connectTimeout).build());
            }
            SslBundle bundle = sslBundle();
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
