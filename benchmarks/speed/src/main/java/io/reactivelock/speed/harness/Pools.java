package io.reactivelock.speed.harness;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import java.net.URI;

/** Pools for a database with a given R2DBC URL. They open their connections on demand. */
public final class Pools {
    /** The size of each pool. */
    public static final int CONNECTIONS = 16;

    private Pools() {}

    /** Returns a new R2DBC pool. */
    public static ConnectionPool r2dbc(String url) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(url))
                .initialSize(0)
                .maxSize(CONNECTIONS)
                .build());
    }

    /** Returns a new JDBC pool. */
    public static HikariDataSource jdbc(String url) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(jdbcUrl(url));
        config.setMinimumIdle(0);
        config.setMaximumPoolSize(CONNECTIONS);
        return new HikariDataSource(config);
    }

    /** Returns the JDBC URL of the database, with the credentials. */
    public static String jdbcUrl(String url) {
        URI uri = URI.create(url.substring("r2dbc:".length()));
        return "jdbc:" + uri.getScheme() + "://" + uri.getHost() + (uri.getPort() < 0 ? "" : ":" + uri.getPort())
                + uri.getPath() + "?user=" + uri.getUserInfo().replaceFirst(":", "&password=")
                + (uri.getQuery() == null ? "" : "&" + uri.getQuery())
                // MariaDB's driver would reject MySQL's self-signed certificate. The other drivers use no TLS either.
                + (uri.getScheme().equals("postgresql") ? "" : "&sslMode=DISABLED");
    }
}
