package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.LockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.client.StartUp.LockWarmUp;
import io.reactivelock.spring.internal.redis.LockRedisClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** No test here connects to a server. */
@DisplayName("Locks in Redis")
@Tag("full")
class RedisLockConditionsTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    SslAutoConfiguration.class,
                    DataRedisAutoConfiguration.class,
                    RedisLockAutoConfiguration.class,
                    ReactiveLockAutoConfiguration.class));

    @Test
    @DisplayName("use the application's settings, and add no Redis bean that the application could inject by mistake")
    void useTheApplicationsSettingsAndAddNoRedisBeans() {
        runner.run(context -> assertThat(context)
                .hasSingleBean(LockClient.class)
                .hasSingleBean(RedisLockBackend.class)
                .hasSingleBean(LockProfiles.class)
                .hasSingleBean(LockWarmUp.class)
                .hasSingleBean(RedisConnectionFactory.class)
                .hasSingleBean(ClientResources.class)
                .doesNotHaveBean(AbstractRedisClient.class));
    }

    @Test
    @DisplayName("are switched off by one property")
    void areDisabledByOneProperty() {
        runner.withPropertyValues("reactive-lock.enabled=false")
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .doesNotHaveBean(LockClient.class)
                        .doesNotHaveBean(LockBackend.class)
                        .doesNotHaveBean(LockProfiles.class)
                        .doesNotHaveBean(LockRedisClient.class)
                        .doesNotHaveBean(LockWarmUp.class));
    }

    @Test
    @DisplayName("back off if the application defines a backend, which the client then uses")
    void backOffForACustomBackend() {
        runner.withBean(LockBackend.class, InMemoryLockBackend::create)
                .run(context -> assertThat(context)
                        .hasSingleBean(LockBackend.class)
                        .hasSingleBean(InMemoryLockBackend.class)
                        .hasSingleBean(LockClient.class)
                        .doesNotHaveBean(LockRedisClient.class));
    }

    @Test
    @DisplayName("back off if the application defines a client")
    void backOffForACustomClient() {
        runner.withBean("own", LockClient.class, () -> LockClient.create(InMemoryLockBackend.create()))
                .run(context -> assertThat(context)
                        .hasSingleBean(LockClient.class)
                        .hasBean("own")
                        .hasSingleBean(LockWarmUp.class)
                        .doesNotHaveBean(LockBackend.class)
                        .doesNotHaveBean(LockRedisClient.class));
    }

    @Test
    @DisplayName("need the backend's jar")
    void needTheBackendsJar() {
        runner.withClassLoader(new FilteredClassLoader(RedisLockBackend.class))
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .hasSingleBean(LockProfiles.class)
                        .doesNotHaveBean(LockClient.class));
    }

    @Test
    @DisplayName("need a URL of their own if the application has turned off Boot's Redis")
    void needBootsRedisOrTheirOwnUrl() {
        ApplicationContextRunner bare = new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(RedisLockAutoConfiguration.class, ReactiveLockAutoConfiguration.class));
        FilteredClassLoader withoutBootsRedis =
                new FilteredClassLoader("org.springframework.boot.data.redis", "org.springframework.data.redis");

        bare.run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LockClient.class));
        bare.withClassLoader(withoutBootsRedis)
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
        bare.withClassLoader(new FilteredClassLoader("org.springframework.boot.data.redis"))
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
        bare.withPropertyValues("reactive-lock.redis.url=redis://localhost:1")
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
    }

    @Test
    @DisplayName("prefer their own URL to the application's Redis")
    void preferTheirOwnUrl() {
        runner.withPropertyValues("reactive-lock.redis.url=redis://localhost:1")
                .run(context ->
                        assertThat(context).hasSingleBean(LockClient.class).doesNotHaveBean(LockRedisClient.class));
        runner.withPropertyValues("reactive-lock.redis.url=")
                .run(context ->
                        assertThat(context).hasSingleBean(LockClient.class).hasSingleBean(LockRedisClient.class));
    }

    @Test
    @DisplayName("reject waiting for replicas on a Cluster")
    void rejectWaitingForReplicasOnACluster() {
        runner.withPropertyValues("spring.data.redis.cluster.nodes=one:1", "reactive-lock.replicas.count=1")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("a Cluster has one for each node"));
        runner.withPropertyValues("reactive-lock.replicas.count=1")
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
    }
}
