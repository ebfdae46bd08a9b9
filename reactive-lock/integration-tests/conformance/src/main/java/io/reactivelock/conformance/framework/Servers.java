package io.reactivelock.conformance.framework;

import io.reactivelock.conformance.Address;
import io.reactivelock.conformance.Database;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.util.Map;

/** A new PostgreSQL and a new Redis, which applications reach through proxies. */
final class Servers implements AutoCloseable {
    private final PostgresServer postgres = PostgresServer.start();
    private final Address address = Address.of(postgres, postgres.database());
    private final RedisServer redis = RedisServer.start();

    final TcpProxy database = TcpProxy.to(postgres.host(), postgres.port());
    final TcpProxy store = TcpProxy.to(redis.host(), redis.port());

    /** Bypasses the proxy. */
    final Database direct = new Database(address);

    Servers() {
        direct.execute("CREATE TABLE stock (sku varchar(255) PRIMARY KEY, sold int NOT NULL)");
        direct.execute("INSERT INTO stock VALUES ('apple', 0)");
    }

    Map<String, String> properties() {
        return Map.of(
                "shop.url",
                "postgresql://%s:%d/%s".formatted(database.host(), database.port(), address.database()),
                "shop.username",
                address.username(),
                "shop.password",
                address.password(),
                "reactive-lock.redis.url",
                "redis://" + store.host() + ":" + store.port());
    }

    void createGuardSchema() {
        direct.guard.createSchema();
    }

    @Override
    public void close() {
        direct.close();
        database.close();
        store.close();
        redis.close();
        postgres.close();
    }
}
