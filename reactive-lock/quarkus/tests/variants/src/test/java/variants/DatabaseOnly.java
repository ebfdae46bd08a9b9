package variants;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.testservers.PostgresServer;
import java.util.Map;

/** Gives an application an empty PostgreSQL server, and no Redis. */
public final class DatabaseOnly implements QuarkusTestResourceLifecycleManager {
    private PostgresServer postgres;

    @Override
    public Map<String, String> start() {
        postgres = PostgresServer.start();
        return Map.of(
                "quarkus.datasource.jdbc.url",
                "jdbc:postgresql://%s:%d/%s".formatted(postgres.host(), postgres.port(), postgres.database()),
                "quarkus.datasource.username",
                postgres.username(),
                "quarkus.datasource.password",
                postgres.password(),
                "quarkus.datasource.jdbc.acquisition-timeout",
                "2m",
                "reactive-lock.store",
                "jdbc");
    }

    @Override
    public void stop() {
        postgres.close();
    }
}
