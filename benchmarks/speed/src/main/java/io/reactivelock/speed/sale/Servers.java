package io.reactivelock.speed.sale;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * The servers of a sale.
 *
 * @param postgres the R2DBC URL of PostgreSQL, with a user that needs no password
 * @param redis the {@code redis://} URI of Redis
 */
record Servers(String postgres, String redis) {
    /** The size of each subject's pool. All pools open their connections on demand. */
    static final int CONNECTIONS = 16;

    static Servers parse(String address) {
        return JsonMapper.shared().readValue(address, Servers.class);
    }

    /** Returns both addresses as one text for {@link #parse}. */
    String address() {
        return JsonMapper.shared().writeValueAsString(this);
    }

    URI postgresUri() {
        return URI.create(postgres.substring("r2dbc:".length()));
    }

    ConnectionPool r2dbcPool() {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(postgres))
                .initialSize(0)
                .maxSize(CONNECTIONS)
                .build());
    }

    /** Returns a source of JDBC connections without a pool. */
    DataSource dataSource() {
        URI uri = postgresUri();
        return new DriverManagerDataSource(
                "jdbc:postgresql://" + uri.getHost() + ":" + uri.getPort() + uri.getPath(), uri.getUserInfo(), "");
    }

    /** Returns a client for statements outside the measurement. Each statement gets a new connection. */
    JdbcTemplate jdbc() {
        return new JdbcTemplate(dataSource());
    }

    Servers through(TcpProxy toPostgres, TcpProxy toRedis) {
        return new Servers(through(postgres, toPostgres), through(redis, toRedis));
    }

    private static String through(String address, TcpProxy proxy) {
        return address.replaceFirst("[\\w.]+:\\d+", proxy.host() + ":" + proxy.port());
    }
}
