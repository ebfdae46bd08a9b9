package io.reactivelock.integration;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.util.UUID;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Connections to the shared servers, and a schema of its own with the tables of Spring Integration. */
final class Servers implements AutoCloseable {
    final HikariDataSource jdbc = new HikariDataSource();
    final ConnectionPool r2dbc;
    private final String schema = "integration_" + UUID.randomUUID().toString().replace("-", "");

    Servers() {
        PostgresServer postgres = PostgresServer.shared();
        jdbc.setJdbcUrl("jdbc:postgresql://" + postgres.host() + ":" + postgres.port() + "/" + postgres.database()
                + "?currentSchema=" + schema);
        jdbc.setUsername(postgres.username());
        jdbc.setPassword(postgres.password());
        jdbc.setMinimumIdle(0);
        new JdbcTemplate(jdbc).execute("CREATE SCHEMA " + schema);
        new ResourceDatabasePopulator(
                        new ClassPathResource("org/springframework/integration/jdbc/schema-postgresql.sql"))
                .execute(jdbc);
        r2dbc = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(postgres.r2dbcUrl()))
                .initialSize(0)
                .maxSize(16)
                .build());
        PostgresLockBackend backend = PostgresLockBackend.create(r2dbc).replyTimeout(PATIENCE);
        backend.createSchema().then(backend.close()).block(PATIENCE);
    }

    LockBackend redisBackend() {
        return RedisLockBackend.create(RedisServer.shared().uri());
    }

    LockBackend postgresBackend() {
        return PostgresLockBackend.create(r2dbc).replyTimeout(PATIENCE);
    }

    @Override
    public void close() {
        new JdbcTemplate(jdbc).execute("DROP SCHEMA " + schema + " CASCADE");
        jdbc.close();
        r2dbc.disposeLater().block(PATIENCE);
    }
}
