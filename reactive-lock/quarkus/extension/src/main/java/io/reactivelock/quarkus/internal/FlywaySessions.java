package io.reactivelock.quarkus.internal;

import io.quarkus.flyway.FlywayConfigurationCustomizer;
import io.reactivelock.sql.internal.MigrationSession;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.BaseCallback;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;
import org.flywaydb.core.api.configuration.FluentConfiguration;

/** Lets Flyway write to the enforced tables of the default datasource, through the pool or with its own user. */
@Singleton
class FlywaySessions implements FlywayConfigurationCustomizer {
    @Override
    public void customize(FluentConfiguration configuration) {
        DataSource source = configuration.getDataSource();
        if (source != null) {
            configuration.dataSource((DataSource) Proxies.create(
                    (self, method, arguments) -> {
                        Object result = Proxies.forward(source, method, arguments);
                        return result instanceof Connection opened
                                ? MigrationSession.mark(source, opened, () -> {})
                                : result;
                    },
                    DataSource.class));
            configuration.callbacks(
                    Stream.concat(Stream.of(configuration.getCallbacks()), Stream.of(new MarkRestorer()))
                            .toArray(Callback[]::new));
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
