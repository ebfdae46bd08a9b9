package io.reactivelock.spring.client;

import java.lang.annotation.Annotation;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.data.AbstractRepositoryConfigurationSourceSupport;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.data.r2dbc.repository.config.EnableR2dbcRepositories;
import org.springframework.data.r2dbc.repository.config.R2dbcRepositoryConfigurationExtension;
import org.springframework.data.r2dbc.repository.support.R2dbcRepositoryFactoryBean;
import org.springframework.data.repository.config.RepositoryConfigurationExtension;
import org.springframework.data.repository.core.RepositoryMetadata;
import org.springframework.data.repository.core.support.RepositoryFactorySupport;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.util.ClassUtils;

/**
 * Auto-configuration that finds R2DBC repositories as Boot does without the starter. The starter brings Spring Data
 * Redis, and with two stores, Spring Data skips each repository that is not explicitly assigned to one of them. Redis
 * has no reactive repositories, so all of them belong to R2DBC.
 */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.data.r2dbc.autoconfigure.DataR2dbcAutoConfiguration",
            "org.springframework.boot.autoconfigure.data.r2dbc.R2dbcDataAutoConfiguration"
        },
        beforeName = {PlainRepositoriesAutoConfiguration.BOOT_4_CLASS, PlainRepositoriesAutoConfiguration.BOOT_3_CLASS})
@ConditionalOnClass(
        value = {R2dbcRepositoryFactoryBean.class, DatabaseClient.class},
        name = "org.springframework.data.redis.repository.support.RedisRepositoryFactory")
@ConditionalOnBean(DatabaseClient.class)
@ConditionalOnBooleanProperty(name = "spring.data.r2dbc.repositories.enabled", matchIfMissing = true)
@ConditionalOnMissingBean(R2dbcRepositoryFactoryBean.class)
@Conditional({
    PlainRepositoriesAutoConfiguration.BootFindsRepositories.class,
    PlainRepositoriesAutoConfiguration.NoThirdStore.class
})
@Import(PlainRepositoriesAutoConfiguration.Registrar.class)
final class PlainRepositoriesAutoConfiguration {
    static final String BOOT_4_CLASS =
            "org.springframework.boot.data.r2dbc.autoconfigure.DataR2dbcRepositoriesAutoConfiguration";
    static final String BOOT_3_CLASS =
            "org.springframework.boot.autoconfigure.data.r2dbc.R2dbcRepositoriesAutoConfiguration";

    static final class BootFindsRepositories implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return ClassUtils.isPresent(BOOT_4_CLASS, context.getClassLoader())
                    || ClassUtils.isPresent(BOOT_3_CLASS, context.getClassLoader());
        }
    }

    static final class NoThirdStore implements Condition {
        @Override
        @SuppressWarnings("deprecation") // Spring Data counts its stores in the same way
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return SpringFactoriesLoader.loadFactoryNames(RepositoryFactorySupport.class, context.getClassLoader())
                    .stream()
                    .allMatch(name -> name.matches("org\\.springframework\\.data\\.(r2dbc|redis|keyvalue)\\..*"));
        }
    }

    static final class Registrar extends AbstractRepositoryConfigurationSourceSupport {
        @EnableR2dbcRepositories
        private static final class Defaults {}

        @Override
        protected Class<? extends Annotation> getAnnotation() {
            return EnableR2dbcRepositories.class;
        }

        @Override
        protected Class<?> getConfiguration() {
            return Defaults.class;
        }

        @Override
        protected RepositoryConfigurationExtension getRepositoryConfigurationExtension() {
            return new R2dbcRepositoryConfigurationExtension() {
                @Override
                protected boolean isStrictRepositoryCandidate(RepositoryMetadata metadata) {
                    return true;
                }
            };
        }
    }
}
