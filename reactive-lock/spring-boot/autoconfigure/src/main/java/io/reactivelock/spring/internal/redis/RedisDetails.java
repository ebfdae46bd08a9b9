package io.reactivelock.spring.internal.redis;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Boot's connection details for Redis, or a part of them. Boot 3 and 4 give the interface different names and the same
 * methods, so this class calls them by reflection.
 *
 * @param type the interface of the target
 * @param target null if the application has no details
 */
public record RedisDetails(Class<?> type, @Nullable Object target) {
    public static final String BOOT_4_CLASS =
            "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails";
    public static final String BOOT_3_CLASS =
            "org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails";

    public static Optional<Class<?>> type(@Nullable ClassLoader loader) {
        return Stream.of(BOOT_4_CLASS, BOOT_3_CLASS)
                .filter(name -> ClassUtils.isPresent(name, loader))
                .<Class<?>>map(name -> ClassUtils.resolveClassName(name, loader))
                .findFirst();
    }

    /** Returns whether a class belongs to Boot's auto-configuration of Redis. */
    boolean isBootClass(Class<?> other) {
        return other.getPackageName().equals(type.getPackageName());
    }

    /** Returns null for an unset value, and for a getter that this version of Boot lacks. */
    <T> @Nullable T get(String getter, Class<T> result) {
        Method method = ReflectionUtils.findMethod(type, getter);
        return method == null || target == null ? null : result.cast(ReflectionUtils.invokeMethod(method, target));
    }

    <T> T require(String getter, Class<T> result) {
        return Objects.requireNonNull(get(getter, result), getter);
    }

    @Nullable
    RedisDetails part(String getter) {
        Object part = get(getter, Object.class);
        return part == null
                ? null
                : new RedisDetails(ClassUtils.getMethod(type, getter).getReturnType(), part);
    }

    List<RedisNode> nodes() {
        List<?> nodes = require("getNodes", List.class);
        return nodes.stream()
                .map(node -> new RedisDetails(node.getClass(), node))
                .map(node -> new RedisNode(node.require("host", String.class), node.require("port", Integer.class)))
                .toList();
    }

    /** Native image hints for the getters. */
    public static final class Hints implements RuntimeHintsRegistrar {
        @Override
        public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
            type(loader).stream()
                    .flatMap(details -> Stream.concat(Stream.of(details), Stream.of(details.getClasses())))
                    .forEach(type -> hints.reflection().registerType(type, MemberCategory.INVOKE_PUBLIC_METHODS));
        }
    }
}
