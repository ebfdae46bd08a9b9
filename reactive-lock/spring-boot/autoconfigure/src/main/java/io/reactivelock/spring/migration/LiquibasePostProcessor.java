package io.reactivelock.spring.migration;

import liquibase.integration.spring.SpringLiquibase;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Gives each {@link SpringLiquibase} bean a {@link MigrationDataSource} for its initialization, which migrates. */
record LiquibasePostProcessor(ConfigurableListableBeanFactory beans) implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof SpringLiquibase liquibase && liquibase.getDataSource() != null) {
            liquibase.setDataSource(new MigrationDataSource(liquibase.getDataSource(), beans));
        }
        return bean;
    }

    /** Boot compares the data source with the application's, to decide whether Hibernate creates the tables. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof SpringLiquibase liquibase
                && liquibase.getDataSource() instanceof MigrationDataSource source) {
            liquibase.setDataSource(source.getTargetDataSource());
        }
        return bean;
    }
}
