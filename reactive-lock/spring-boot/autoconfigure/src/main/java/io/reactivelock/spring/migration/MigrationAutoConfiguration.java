package io.reactivelock.spring.migration;

import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.sql.internal.MigrationSession;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Auto-configuration that lets the application's migration tool write to enforced tables. */
@AutoConfiguration
@ConditionalOnClass({DelegatingDataSource.class, MigrationSession.class})
@ConditionalOnEnabled("reactive-lock.enabled")
final class MigrationAutoConfiguration {

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Flyway.class)
    static class ForFlyway {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static FlywayPostProcessor reactiveLockFlywaySessions(ConfigurableListableBeanFactory beans) {
            return new FlywayPostProcessor(beans);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SpringLiquibase.class)
    static class ForLiquibase {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static LiquibasePostProcessor reactiveLockLiquibaseSessions(ConfigurableListableBeanFactory beans) {
            return new LiquibasePostProcessor(beans);
        }
    }
}
