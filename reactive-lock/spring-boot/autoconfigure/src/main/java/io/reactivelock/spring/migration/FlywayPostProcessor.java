package io.reactivelock.spring.migration;

import io.reactivelock.spring.internal.databases.GuardSchema;
import io.reactivelock.sql.internal.MigrationSession;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.BaseCallback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;
import org.flywaydb.core.api.configuration.Configuration;
import org.flywaydb.core.api.output.MigrateResult;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ObjectUtils;

/** Replaces each {@link Flyway} bean, whose configuration is fixed, with a copy on a {@link MigrationDataSource}. */
record FlywayPostProcessor(ConfigurableListableBeanFactory beans) implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean.getClass() != Flyway.class) {
            return bean;
        }
        Configuration configuration = ((Flyway) bean).getConfiguration();
        DataSource source = configuration.getDataSource();
        // Boot lets Hibernate recreate an embedded database, unless it finds that same DataSource in a Flyway bean.
        return source == null || !MigrationDataSource.mayBeNeededFor(source)
                ? bean
                : new RestoringFlyway(
                        Flyway.configure(configuration.getClassLoader())
                                .configuration(configuration)
                                .dataSource(new MigrationDataSource(source, beans))
                                .callbacks(
                                        ObjectUtils.addObjectToArray(configuration.getCallbacks(), new MarkRestorer())),
                        beans);
    }

    /** A migration may follow a clean, and an injected guard does not create its schema again. */
    static class RestoringFlyway extends Flyway {
        private final ConfigurableListableBeanFactory beans;

        RestoringFlyway(Configuration configuration, ConfigurableListableBeanFactory beans) {
            super(configuration);
            this.beans = beans;
        }

        /** A callback would run while Flyway holds the pool's connections. */
        @Override
        public MigrateResult migrate() {
            MigrateResult result = super.migrate();
            GuardSchema.in(beans).forEach(GuardSchema::restore);
            return result;
        }
    }

    /** On MySQL, Flyway clears all user variables before each migration. */
    private static final class MarkRestorer extends BaseCallback {
        @Override
        public boolean supports(Event event, Context context) {
            return event == Event.BEFORE_EACH_MIGRATE;
        }

        @Override
        public void handle(Event event, Context context) {
            try {
                MigrationSession.restoreMark(context.getConnection());
            } catch (SQLException e) {
                throw new FlywayException("Could not mark the session as a migration for enforced tables", e);
            }
        }
    }
}
