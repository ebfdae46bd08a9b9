package io.reactivelock.spring.internal.redis;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spring.internal.StartupException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.BindableRuntimeHintsRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/**
 * The Redis client for the locks, with the application's settings. It is a separate bean, so that Spring closes it
 * after the locks. It has its own type, so that it is never a candidate when the application injects a Redis client.
 */
public final class LockRedisClient {
    /** The class by which Spring Data Redis is detected. */
    public static final String FACTORY = "org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory";

    /** Shorter than Lettuce's default, so that a waiting acquire finds a new master sooner. */
    private static final Duration TOPOLOGY_REFRESH = Duration.ofSeconds(1);

    /** An unresponsive master triggers no adaptive refresh, because its connections stay open. */
    private static final Duration PERIODIC_REFRESH = Duration.ofSeconds(10);

    private final AbstractRedisClient client;

    /**
     * @throws StartupException if the application's Redis is unknown, or cannot hold locks
     */
    public LockRedisClient(ConfigurableListableBeanFactory beans, Environment environment) {
        RedisSettings settings = new RedisSettings(beans, environment);
        client = ClassUtils.isPresent(FACTORY, beans.getBeanClassLoader())
                ? new ApplicationRedis(beans, settings).createClient()
                : settings.createClient();
        setOptions(client);
    }

    public RedisLockBackend backend() {
        return client instanceof RedisClusterClient cluster
                ? RedisLockBackend.create(cluster)
                : RedisLockBackend.create((RedisClient) client);
    }

    /** Uses a quiet period. Without one, Netty leaks a channel that reconnects while its event loop shuts down. */
    public Mono<Void> close() {
        return Mono.fromFuture(() -> client.shutdownAsync(1, 2_000, TimeUnit.MILLISECONDS));
    }

    /** Forces auto-reconnect, because a lost connection would otherwise never recover. */
    private static void setOptions(AbstractRedisClient client) {
        if (client instanceof RedisClusterClient cluster) {
            ClusterClientOptions options = (ClusterClientOptions) cluster.getOptions();
            cluster.setOptions(options.mutate()
                    .autoReconnect(true)
                    .topologyRefreshOptions(refresh(options.getTopologyRefreshOptions()))
                    .build());
        } else if (client instanceof RedisClient one) {
            one.setOptions(one.getOptions().mutate().autoReconnect(true).build());
        }
    }

    @SuppressWarnings("deprecation") // the triggers are on by default only from Lettuce 7 on
    private static ClusterTopologyRefreshOptions refresh(ClusterTopologyRefreshOptions options) {
        if (!options.getAdaptiveRefreshTimeout()
                .equals(ClusterTopologyRefreshOptions.DEFAULT_ADAPTIVE_REFRESH_TIMEOUT_DURATION)) {
            return options;
        }
        ClusterTopologyRefreshOptions.Builder builder = ClusterTopologyRefreshOptions.builder()
                .enableAllAdaptiveRefreshTriggers()
                .adaptiveRefreshTriggersTimeout(TOPOLOGY_REFRESH)
                .refreshTriggersReconnectAttempts(options.getRefreshTriggersReconnectAttempts())
                .closeStaleConnections(options.isCloseStaleConnections())
                .dynamicRefreshSources(options.useDynamicRefreshSources());
        return builder.enablePeriodicRefresh(
                        options.isPeriodicRefreshEnabled() ? options.getRefreshPeriod() : PERIODIC_REFRESH)
                .build();
    }

    /** Native image hints for the properties, the getters of the details, and the reflection on a factory. */
    public static final class Hints implements RuntimeHintsRegistrar {
        @Override
        public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
            BindableRuntimeHintsRegistrar.forTypes(RedisAddress.class).registerHints(hints);
            RedisDetails.type(classLoader).stream()
                    .flatMap(details -> Stream.concat(Stream.of(details), Stream.of(details.getClasses())))
                    .forEach(type -> hints.reflection().registerType(type, MemberCategory.INVOKE_PUBLIC_METHODS));
            hints.reflection()
                    .registerTypeIfPresent(
                            classLoader,
                            FACTORY,
                            type -> type.withMethod(ApplicationRedis.CREATE_CLIENT, List.of(), ExecutableMode.INVOKE)
                                    .withField(ApplicationRedis.CONFIGURATION));
        }
    }
}
