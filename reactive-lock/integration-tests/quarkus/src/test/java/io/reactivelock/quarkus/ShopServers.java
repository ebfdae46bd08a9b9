package io.reactivelock.quarkus;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.util.Map;

/** A Redis and a PostgreSQL for the application. Hibernate creates the table of the page. */
public final class ShopServers implements QuarkusTestResourceLifecycleManager {
    @Override
    public Map<String, String> start() {
        PostgresServer postgres = PostgresServer.shared();
        return Map.of(
                "shop.redis",
                RedisServer.shared().uri(),
                "quarkus.datasource.reactive.url",
                "postgresql://%s:%d/%s".formatted(postgres.host(), postgres.port(), postgres.database()),
                "quarkus.datasource.username",
                postgres.username(),
                "quarkus.datasource.password",
                postgres.password().isEmpty() ? "unused" : postgres.password(),
                "quarkus.hibernate-orm.schema-management.strategy",
                "drop-and-create");
    }

    /** The servers end with the JVM. */
    @Override
    public void stop() {}
}
