package io.reactivelock.spring.client;

import io.reactivelock.LockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.client.ReactiveLockProperties.Redis;
import io.reactivelock.spring.client.ReactiveLockProperties.Replicas;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.LockStore;
import io.reactivelock.spring.internal.PropertySetter;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.redis.LockRedisClient;
import io.reactivelock.spring.internal.redis.LocksRedisUrl;
import io.reactivelock.spring.internal.redis.RedisDetails;
import java.time.Duration;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Description;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Auto-configuration of locks in Redis: at {@code reactive-lock.redis.url}, or else in the application's Redis. The
 * locks open their own connections, because Spring closes the application's connections whenever the context pauses,
 * and on shutdown before the locks are released. No connection factory or template is exposed. Backs off if the
 * application defines a {@link LockBackend} or a {@link LockClient}.
 */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
            "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration"
        })
@ConditionalOnClass(RedisLockBackend.class)
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnMissingBean({LockBackend.class, LockClient.class})
@EnableConfigurationProperties(ReactiveLockProperties.class)
public final class RedisLockAutoConfiguration {
    RedisLockAutoConfiguration() {}

    /** Spring reads this method after the nested classes, so it applies only if neither of them has found a Redis. */
    @Bean
    @ConditionalOnStore(LockStore.REDIS)
    @ConditionalOnMissingBean
    @SuppressWarnings("DoNotCallSuggester") // only Spring calls it
    LockBackend reactiveLockMissingRedisBackend() {
        throw new StartupException(
                "reactive-lock.store is redis, but the application has no Redis connection factory.",
                "Enable Boot's DataRedisAutoConfiguration, or set reactive-lock.redis.url=redis://HOST:6379.");
    }

    private static RedisLockBackend configured(RedisLockBackend backend, ReactiveLockProperties properties) {
        Redis redis = properties.redis();
        String legacy = "".equals(redis.legacyKeyPrefix()) ? null : redis.legacyKeyPrefix();
        PropertySetter<RedisLockBackend> setter = new PropertySetter<>("reactive-lock.", backend)
                .set("key-prefix", properties.keyPrefix(), RedisLockBackend::keyPrefix)
                .set("redis.legacy-key-prefix", legacy, RedisLockBackend::legacyKeyPrefix)
                .set("redis.claim-time", redis.claimTime(), RedisLockBackend::claimTime);
        Replicas replicas = properties.replicas();
        if (replicas.count() == 0) {
            return setter.result();
        }
        // Set the count with a valid timeout first, so that an error names the right property.
        return setter.set(
                        "replicas.count", replicas.count(), (all, count) -> all.replicas(count, Duration.ofSeconds(1)))
                .set("replicas.timeout", replicas.timeout(), (all, time) -> all.replicas(replicas.count(), time))
                .result();
    }

    /** Backend for {@code reactive-lock.redis.url}. It creates and closes its own Redis clients. */
    @Configuration(proxyBeanMethods = false)
    @Conditional(LocksRedisUrl.IsSet.class)
    static class ByUrl {
        @Bean
        @Description("the Redis of reactive-lock.redis.url")
        RedisLockBackend reactiveLockBackend(ReactiveLockProperties properties) {
            String url = String.valueOf(properties.redis().url());
            try {
                return configured(RedisLockBackend.create(url), properties);
            } catch (IllegalArgumentException e) {
                // Boot's exception for an invalid value would show the password.
                throw new StartupException(
                        "Invalid value for configuration property 'reactive-lock.redis.url': it is not a Redis URI.",
                        StringUtils.capitalize(e.getMessage() + "."));
            }
        }
    }

    /** Backend on a client with the settings of the application's connection factory, or of its properties. */
    @Configuration(proxyBeanMethods = false)
    @Conditional({LocksRedisUrl.IsUnset.class, RedisLockAutoConfiguration.HasRedis.class})
    @ImportRuntimeHints(LockRedisClient.Hints.class)
    static class ByApplicationRedis {
        @Bean(destroyMethod = "close")
        LockRedisClient reactiveLockRedisClient(ConfigurableListableBeanFactory beans, Environment environment) {
            return new LockRedisClient(beans, environment);
        }

        @Bean
        @Description("the application's Redis")
        RedisLockBackend reactiveLockBackend(LockRedisClient client, ReactiveLockProperties properties) {
            return configured(client.backend(), properties);
        }
    }

    /** Matches unless the application has turned off Boot's Redis, and has no connection factory of its own. */
    static final class HasRedis extends AnyNestedCondition {
        HasRedis() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnBean(type = RedisDetails.BOOT_4_CLASS)
        static class Details {}

        @ConditionalOnBean(type = RedisDetails.BOOT_3_CLASS)
        static class DetailsOfBoot3 {}

        @ConditionalOnSingleCandidate(type = LockRedisClient.FACTORY)
        static class Factory {}

        @ConditionalOnMissingClass(LockRedisClient.FACTORY)
        static class WithoutSpringData {}

        @ConditionalOnMissingClass({RedisDetails.BOOT_4_CLASS, RedisDetails.BOOT_3_CLASS})
        static class WithoutBootModule {}
    }
}
