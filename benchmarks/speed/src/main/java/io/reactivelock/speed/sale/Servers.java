package io.reactivelock.speed.sale;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.speed.harness.Pools;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.time.Duration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The servers of a sale.
 *
 * @param product the kind of the database
 * @param database the R2DBC URL of the database
 * @param redis the {@code redis://} URI of Redis
 */
record Servers(Product product, String database, String redis) {
    /** How long a lock backend waits for the database. A new session under valgrind can exceed the default. */
    static final Duration REPLY_TIMEOUT = Duration.ofMinutes(1);

    URI databaseUri() {
        return URI.create(database.substring("r2dbc:".length()));
    }

    ConnectionPool r2dbcPool() {
        return Pools.r2dbc(database);
    }

    HikariDataSource jdbcPool() {
        return Pools.jdbc(database);
    }

    /** Returns the JDBC URL of the database, with the credentials. */
    String jdbcUrl() {
        return Pools.jdbcUrl(database);
    }

    /** Returns a client for statements outside the measurement. Each statement gets a new connection. */
    JdbcTemplate jdbc() {
        return new JdbcTemplate(new DriverManagerDataSource(jdbcUrl()));
    }

    Servers through(TcpProxy toDatabase, TcpProxy toRedis) {
        return new Servers(product, through(database, toDatabase), through(redis, toRedis));
    }

    private static String through(String address, TcpProxy proxy) {
        return address.replaceFirst("[\\w.]+:\\d+", proxy.host() + ":" + proxy.port());
    }
}
