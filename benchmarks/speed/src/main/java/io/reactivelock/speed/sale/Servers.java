package io.reactivelock.speed.sale;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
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
    /** The size of each subject's pool. All pools open their connections on demand. */
    static final int CONNECTIONS = 16;

    /** How long a lock backend waits for the database. A new session under valgrind can exceed the default. */
    static final Duration REPLY_TIMEOUT = Duration.ofMinutes(1);

    URI databaseUri() {
        return URI.create(database.substring("r2dbc:".length()));
    }

    ConnectionPool r2dbcPool() {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(database))
                .initialSize(0)
                .maxSize(CONNECTIONS)
                .build());
    }

    HikariDataSource jdbcPool() {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(jdbcUrl());
        config.setMinimumIdle(0);
        config.setMaximumPoolSize(CONNECTIONS);
        return new HikariDataSource(config);
    }

    /** Returns the JDBC URL of the database, with the login. */
    String jdbcUrl() {
        URI uri = databaseUri();
        return "jdbc:" + uri.getScheme() + "://" + uri.getHost() + ":" + uri.getPort() + uri.getPath()
                + "?user=" + uri.getUserInfo().replaceFirst(":", "&password=")
                + (uri.getQuery() == null ? "" : "&" + uri.getQuery())
                // MariaDB's driver would reject the self-signed certificate of MySQL. The other drivers use no TLS
                // either.
                + (product == Product.POSTGRESQL ? "" : "&sslMode=DISABLED");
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
