package io.reactivelock.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testservers.RedisServer;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetailsFactories;
import org.springframework.boot.docker.compose.core.ImageReference;
import org.springframework.boot.docker.compose.core.RunningService;
import org.springframework.boot.docker.compose.service.connection.DockerComposeConnectionSource;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.testcontainers.containers.GenericContainer;
import reactor.core.publisher.Mono;

/** Runs an application that has this starter and Caffeine, but not Spring Data Redis. */
class StarterTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final URI REDIS = URI.create(RedisServer.shared().uri());

    private final ApplicationContextRunner shop = new ApplicationContextRunner()
            .withUserConfiguration(Shop.class)
            .withPropertyValues("reactive-lock.defaults.wait-time=2m");

    @Test
    void locksInTheRedisOfTheUrlAndLeavesTheCachesAlone() {
        shop.withPropertyValues("spring.data.redis.url=" + REDIS).run(context -> {
            assertLocksInRedis(context);
            assertThat(context).getBean(CacheManager.class).isInstanceOf(CaffeineCacheManager.class);
        });
    }

    @Test
    void prefersATestContainerToTheProperties() {
        shop.withUserConfiguration(Containers.class)
                .withPropertyValues("spring.data.redis.url=redis://127.0.0.1:1")
                .run(StarterTest::assertLocksInRedis);
    }

    @Test
    @SuppressWarnings("removal") // the starter also supports Boot versions without getTcp
    void locksInAServiceOfDockerCompose() {
        RunningService redis = mock(RunningService.class, RETURNS_DEEP_STUBS);
        when(redis.image()).thenReturn(ImageReference.of("redis:8"));
        when(redis.labels()).thenReturn(Map.of());
        when(redis.host()).thenReturn(REDIS.getHost());
        when(redis.ports().get(6379)).thenReturn(REDIS.getPort());
        DockerComposeConnectionSource source = mock(DockerComposeConnectionSource.class);
        when(source.getRunningService()).thenReturn(redis);

        shop.withInitializer(context -> new ConnectionDetailsFactories(null)
                        .getConnectionDetails(source, true)
                        .forEach((type, details) -> context.getBeanFactory().registerSingleton("redis", details)))
                .run(StarterTest::assertLocksInRedis);
    }

    private static void assertLocksInRedis(AssertableApplicationContext context) {
        String sku = UUID.randomUUID().toString();
        LockClient other = LockClient.create(RedisLockBackend.create(REDIS.toString()));
        Mono<Boolean> isFree = other.tryAcquire(LockRequest.of("item:" + sku))
                .delayUntil(Lease::release)
                .hasElement();
        try {
            assertThat(context.getBean(Checkout.class).sell(sku, isFree).block(PATIENCE))
                    .isFalse();
        } finally {
            other.close().block(PATIENCE);
        }
    }

    @EnableAutoConfiguration
    @EnableCaching
    @Import(Checkout.class)
    static class Shop {}

    static class Checkout {
        @Locked(name = "item:#{#sku}", fenced = Locked.Fencing.FALSE)
        Mono<Boolean> sell(String sku, Mono<Boolean> work) {
            return work;
        }
    }

    /** Stands for a container, so that the test needs no Docker. */
    static class Containers {
        @Bean
        @ServiceConnection(name = "redis")
        GenericContainer<?> redis() {
            GenericContainer<?> container = mock(GenericContainer.class);
            when(container.getHost()).thenReturn(REDIS.getHost());
            when(container.getMappedPort(6379)).thenReturn(REDIS.getPort());
            return container;
        }
    }
}
