package io.reactivelock.spring.migration;

import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.sql.internal.MigrationSession;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Auto-configuration that lets the application's migration tool write to enforced tables. */
@AutoConfiguration
@ConditionalOnClass({DelegatingDataSource.class, MigrationSession.class})
@ConditionalOnEnabled("reactive-lock.enabled")
final class MigrationAutoConfiguration {

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    @ConditionalOnClass(name = "org.flywaydb.core.Flyway")
    static FlywayPostProcessor reactiveLockFlywaySessions(ConfigurableListableBeanFactory beans) {
        return new FlywayPostProcessor(beans);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    @ConditionalOnClass(name = "liquibase.integration.spring.SpringLiquibase")
    static LiquibasePostProcessor reactiveLockLiquibaseSessions(ConfigurableListableBeanFactory beans) {
        return new LiquibasePostProcessor(beans);
    }
}
