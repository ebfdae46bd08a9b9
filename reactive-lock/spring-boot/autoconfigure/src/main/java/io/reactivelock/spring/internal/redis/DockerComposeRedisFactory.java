package io.reactivelock.spring.internal.redis;

import io.lettuce.core.RedisURI;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.docker.compose.core.RunningService;
import org.springframework.boot.docker.compose.service.connection.DockerComposeConnectionDetailsFactory;
import org.springframework.boot.docker.compose.service.connection.DockerComposeConnectionSource;
import org.springframework.boot.ssl.SslBundle;

/** Creates a {@link RedisService} for a service of Docker Compose. */
final class DockerComposeRedisFactory extends DockerComposeConnectionDetailsFactory<RedisService> {
    DockerComposeRedisFactory() {
        super(RedisService.images(), "io.reactivelock.redis.RedisLockBackend");
    }

    @Override
    protected RedisService getDockerComposeConnectionDetails(DockerComposeConnectionSource source) {
        return new ReactiveLockRedis(source.getRunningService());
    }

    /** Boot names the bean after this class. */
    private static final class ReactiveLockRedis extends DockerComposeConnectionDetails implements RedisService {
        private final RunningService service;

        ReactiveLockRedis(RunningService service) {
            super(service);
            this.service = service;
        }

        @Override
        @SuppressWarnings("removal") // getTcp exists only from Boot 4.2 on
        public RedisAddress address() {
            return RedisService.standalone(service.host(), service.ports().get(RedisURI.DEFAULT_REDIS_PORT));
        }

        @Override
        public @Nullable SslBundle sslBundle() {
            return getSslBundle(service);
        }
    }
}
