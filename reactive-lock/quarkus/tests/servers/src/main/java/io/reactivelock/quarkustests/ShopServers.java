package io.reactivelock.quarkustests;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.util.Map;

/** Starts Redis and the database that the Maven profile selects, and returns an application's settings for them. */
public final class ShopServers implements QuarkusTestResourceLifecycleManager {
    @Override
    public Map<String, String> start() {
        if ("mariadb".equals(System.getProperty("shop.database"))) {
            MySqlDatabase mariadb = MySqlServer.shared(MySqlFlavour.MARIADB).newDatabase();
            return settings(
                    "mariadb://%s:%d/%s".formatted(mariadb.host(), mariadb.port(), mariadb.name()),
                    mariadb.username(),
                    mariadb.password());
        }
        PostgresServer postgres = PostgresServer.shared();
        return settings(
                "postgresql://%s:%d/%s".formatted(postgres.host(), postgres.port(), postgres.database()),
                postgres.username(),
                postgres.password().isEmpty() ? "unused" : postgres.password());
    }

    /** The servers stop with the JVM. */
    @Override
    public void stop() {}

    private static Map<String, String> settings(String url, String username, String password) {
        String redis = RedisServer.shared().uri();
        return Map.of(
                "shop.redis", redis,
                "reactive-lock.redis.url", redis,
                "quarkus.redis.hosts", redis,
                "quarkus.datasource.reactive.url", url,
                "quarkus.datasource.jdbc.url", "jdbc:" + url,
                "quarkus.datasource.username", username,
                "quarkus.datasource.password", password,
                "quarkus.hibernate-orm.schema-management.strategy", "drop-and-create");
    }
}
