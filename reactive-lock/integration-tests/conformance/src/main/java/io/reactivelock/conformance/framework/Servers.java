package io.reactivelock.conformance.framework;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.conformance.Patience;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;

/** A new PostgreSQL and a new Redis, which applications reach through proxies. */
final class Servers implements AutoCloseable {
    private final PostgresServer postgres = PostgresServer.start();
    private final RedisServer redis = RedisServer.start();

    final TcpProxy database = TcpProxy.to(postgres.host(), postgres.port());
    final TcpProxy store = TcpProxy.to(redis.host(), redis.port());

    /** Bypasses the proxy. */
    final HikariDataSource pool = new HikariDataSource();

    Servers() {
        pool.setJdbcUrl("jdbc:" + url(postgres.host(), postgres.port()));
        pool.setUsername(postgres.username());
        pool.setPassword(postgres.password());
        pool.setMinimumIdle(0);
        pool.setConnectionTimeout(Patience.LIMIT.toMillis());
        execute("CREATE TABLE stock (sku varchar(255) PRIMARY KEY, sold int NOT NULL)");
        execute("INSERT INTO stock VALUES ('apple', 0)");
    }

    Map<String, String> properties() {
        return Map.of(
                "shop.url",
                url(database.host(), database.port()),
                "shop.username",
                postgres.username(),
                "shop.password",
                postgres.password().isEmpty() ? "unused" : postgres.password(),
                "reactive-lock.redis.url",
                "redis://" + store.host() + ":" + store.port());
    }

    void createGuardSchema() {
        JdbcFencingGuard.create(pool).createSchema();
    }

    /** Advances a fence for the next holder, and returns false if that would have to wait for a transaction. */
    boolean tryTakeOver(String name) {
        try {
            JdbcFencingGuard.create(pool, FencingGuardOptions.defaults().lockTimeout(Duration.ofMillis(500)))
                    .advance(name, new FencingToken(1L << 60, new Holder(1, 1)))
                    .block(Patience.LIMIT);
            return true;
        } catch (FencingGuardException e) {
            if (e.isTransient()) {
                return false;
            }
            throw e;
        }
    }

    /** Returns the number that a query selects, or 0 for another statement. */
    int execute(String sql) {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return 0;
            }
            ResultSet rows = statement.getResultSet();
            rows.next();
            return rows.getInt(1);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private String url(String host, int port) {
        return "postgresql://%s:%d/%s".formatted(host, port, postgres.database());
    }

    @Override
    public void close() {
        pool.close();
        database.close();
        store.close();
        redis.close();
        postgres.close();
    }
}
