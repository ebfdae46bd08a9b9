package io.reactivelock.speed.mysql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import java.net.URI;
import java.util.Objects;
import org.springframework.jdbc.core.JdbcTemplate;

/** The database of a run: pools for the subjects, and one connection for the set-up and the server's counters. */
final class Database implements AutoCloseable {
    static final int CONNECTIONS = 8;

    private final HikariDataSource connection;
    private final JdbcTemplate jdbc;

    Database(String url) {
        this.connection = jdbcPool(url, 1);
        this.jdbc = new JdbcTemplate(connection);
    }

    static ConnectionPool pool(String url) {
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(url))
                .initialSize(CONNECTIONS)
                .maxSize(CONNECTIONS)
                .build());
        pool.warmup().block();
        return pool;
    }

    static HikariDataSource jdbcPool(String url, int size) {
        URI server = URI.create(url.substring("r2dbc:".length()));
        String[] login = server.getUserInfo().split(":", 2);
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl("jdbc:mariadb://" + server.getHost() + ":" + server.getPort() + server.getPath()
                + "?allowPublicKeyRetrieval=true&sslMode=DISABLED");
        config.setUsername(login[0]);
        config.setPassword(login.length == 2 ? login[1] : "");
        config.setMaximumPoolSize(size);
        return new HikariDataSource(config);
    }

    void execute(String sql) {
        jdbc.execute(sql);
    }

    /** Runs the work, and returns how many statements all clients sent meanwhile. A {@code CALL} counts once. */
    long statementsOf(Runnable work) {
        long before = statements();
        work.run();
        return statements() - before - 1; // The second reading counts itself.
    }

    private long statements() {
        return Objects.requireNonNull(
                jdbc.queryForObject("SHOW GLOBAL STATUS LIKE 'Questions'", (row, number) -> row.getLong(2)));
    }

    @Override
    public void close() {
        connection.close();
    }
}
