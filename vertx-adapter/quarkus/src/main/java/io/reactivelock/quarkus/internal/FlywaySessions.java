package io.reactivelock.quarkus.internal;

import io.quarkus.flyway.FlywayConfigurationCustomizer;
import io.reactivelock.sql.internal.MigrationSession;
import jakarta.inject.Singleton;
import java.sql.Connection;
import javax.sql.DataSource;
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
        }
    }
}
