package io.reactivelock.spring.internal.redis;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Boot's connection details for Redis, or a part of them. Boot 3 and 4 give the interface different names and the same
 * methods, so this class calls them by reflection.
 *
 * @param type the interface of the target
 */
public record RedisDetails(Class<?> type, Object target) implements RedisService {
    public static final String BOOT_4_CLASS =
            "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails";
    public static final String BOOT_3_CLASS =
            "org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails";

    static Optional<Class<?>> type(@Nullable ClassLoader loader) {
        return Stream.of(BOOT_4_CLASS, BOOT_3_CLASS)
                .filter(name -> ClassUtils.isPresent(name, loader))
                .<Class<?>>map(name -> ClassUtils.resolveClassName(name, loader))
                .findFirst();
    }

    /** Returns the details of a service connection or of the application, but not those that mirror the properties. */
    static Optional<RedisService> find(ConfigurableListableBeanFactory beans) {
        return type(beans.getBeanClassLoader())
                .flatMap(type -> Optional.ofNullable(beans.getBeanProvider(type).getIfAvailable())
                        .filter(bean -> !isBootClass(bean.getClass()))
                        .map(bean -> new RedisDetails(type, bean)));
    }

    /** Returns whether a class belongs to Boot's auto-configuration of Redis. */
    static boolean isBootClass(Class<?> other) {
        return Stream.of(BOOT_4_CLASS, BOOT_3_CLASS)
                .map(ClassUtils::getPackageName)
                .anyMatch(other.getPackageName()::equals);
    }

    @Override
    public RedisAddress address() {
        Optional<RedisDetails> standalone = part("getStandalone");
        Optional<RedisDetails> sentinel = part("getSentinel");
        return new RedisAddress(
                null,
                standalone.map(server -> server.get("getHost", String.class)).orElse(null),
                standalone.map(server -> server.get("getPort", Integer.class)).orElse(null),
                sentinel.or(() -> standalone)
                        .map(server -> server.get("getDatabase", Integer.class))
                        .orElse(0),
                get("getUsername", String.class),
                get("getPassword", String.class),
                sentinel.map(RedisDetails::asSentinel).orElse(null),
                part("getCluster").map(RedisDetails::asNodes).orElse(null),
                part("getMasterReplica").map(RedisDetails::asNodes).orElse(null));
    }

    @Override
    public @Nullable SslBundle sslBundle() {
        return get("getSslBundle", SslBundle.class);
    }

    private RedisAddress.Sentinel asSentinel() {
        return new RedisAddress.Sentinel(
                require("getMaster", String.class),
                asNodes().nodes(),
                get("getUsername", String.class),
                get("getPassword", String.class));
    }

    private RedisAddress.Nodes asNodes() {
        List<?> nodes = require("getNodes", List.class);
        return new RedisAddress.Nodes(nodes.stream()
                .map(node -> new RedisDetails(node.getClass(), node))
                .map(node -> node.require("host", String.class) + ":" + node.require("port", Integer.class))
                .toList());
    }

    /** Returns null for an unset value, and for a getter that this version of Boot lacks. */
    private <T> @Nullable T get(String getter, Class<T> result) {
        Method method = ReflectionUtils.findMethod(type, getter);
        return method == null ? null : result.cast(ReflectionUtils.invokeMethod(method, target));
    }

    private <T> T require(String getter, Class<T> result) {
        return Objects.requireNonNull(get(getter, result), getter);
    }

    private Optional<RedisDetails> part(String getter) {
        return Optional.ofNullable(get(getter, Object.class))
                .map(part -> new RedisDetails(ClassUtils.getMethod(type, getter).getReturnType(), part));
    }
}
