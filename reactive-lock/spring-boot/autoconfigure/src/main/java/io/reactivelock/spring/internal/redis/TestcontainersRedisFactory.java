package io.reactivelock.spring.internal.redis;

import io.lettuce.core.RedisURI;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;
import org.springframework.util.ClassUtils;
import org.testcontainers.containers.Container;

/** Creates a {@link RedisService} for a container with {@code @ServiceConnection}. */
final class TestcontainersRedisFactory extends ContainerConnectionDetailsFactory<Container<?>, RedisService> {
    TestcontainersRedisFactory() {
        super(List.of(RedisService.images()), "io.reactivelock.redis.RedisLockBackend");
    }

    /** Also accepts a container by its class, because the image of a bean is not known yet. */
    @Override
    protected boolean sourceAccepts(
            ContainerConnectionSource<Container<?>> source, Class<?> container, Class<?> details) {
        return super.sourceAccepts(source, container, details)
                || Stream.of("com.redis.testcontainers.RedisContainer", "com.redis.testcontainers.RedisStackContainer")
                        .filter(name -> ClassUtils.isPresent(name, null))
                        .anyMatch(name -> source.accepts(null, ClassUtils.resolveClassName(name, null), details));
    }

    @Override
    protected RedisService getContainerConnectionDetails(ContainerConnectionSource<Container<?>> source) {
        return new ReactiveLockRedis(source);
    }

    /** Boot names the bean after this class. */
    private static final class ReactiveLockRedis extends ContainerConnectionDetails<Container<?>>
            implements RedisService {
        ReactiveLockRedis(ContainerConnectionSource<Container<?>> source) {
            super(source);
        }

        @Override
        public RedisAddress address() {
            return RedisService.standalone(
                    getContainer().getHost(), getContainer().getMappedPort(RedisURI.DEFAULT_REDIS_PORT));
        }

        @Override
        public @Nullable SslBundle sslBundle() {
            return getSslBundle();
        }
    }
}
