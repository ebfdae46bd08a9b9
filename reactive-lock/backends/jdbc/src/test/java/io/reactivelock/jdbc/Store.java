package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import reactor.core.publisher.Flux;

/** A schema with the tables of the locks. Closes the pools and backends that it creates. */
final class Store implements AutoCloseable {
    final String host;
    final int port;
    private final BiFunction<String, Integer, String> url;
    private final String user;
    private final String password;
    private final List<HikariDataSource> pools = new CopyOnWriteArrayList<>();
    private final List<JdbcLockBackend> backends = new CopyOnWriteArrayList<>();
    private final HikariDataSource shared;

    private Store(String host, int port, BiFunction<String, Integer, String> url, String user, String password) {
        this.host = host;
        this.port = port;
        this.url = url;
        this.user = user;
        this.password = password;
        this.shared = pool();
    }

    static Store of(PostgresServer server) {
        String schema = "locks_" + UUID.randomUUID().toString().replace("-", "");
        Store store = new Store(
                server.host(),
                server.port(),
                (host, port) ->
                        "jdbc:postgresql://" + host + ":" + port + "/" + server.database() + "?currentSchema=" + schema,
                server.username(),
                server.password());
        store.query("CREATE SCHEMA " + schema);
        return store.withSchema();
    }

    /**
     * @param driver the scheme of the URL, such as mariadb or mysql
     */
    static Store of(MySqlDatabase database, String driver) {
        String options = "?allowPublicKeyRetrieval=true&sslMode=" + (driver.equals("mysql") ? "DISABLED" : "disable");
        return new Store(
                        database.host(),
                        database.port(),
                        (host, port) -> "jdbc:" + driver + "://" + host + ":" + port + "/" + database.name() + options,
                        database.username(),
                        database.password())
                .withSchema();
    }

    private Store withSchema() {
        JdbcLockBackend installer = backend();
        installer.createSchema().then(installer.close()).block(PATIENCE);
        return this;
    }

    /** Returns a pool of one connection that has not started. */
    HikariDataSource pool() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url.apply(host, port));
        pool.setUsername(user);
        pool.setPassword(password);
        pool.setMaximumPoolSize(1);
        pool.setMinimumIdle(0);
        pool.setConnectionTimeout(PATIENCE.toMillis());
        pools.add(pool);
        return pool;
    }

    JdbcLockBackend backend() {
        return backend(shared);
    }

    JdbcLockBackend backend(TcpProxy proxy) {
        HikariDataSource pool = pool();
        pool.setJdbcUrl(url.apply(proxy.host(), proxy.port()));
        return backend(pool);
    }

    /** Returns a backend with the longest claim time, for tests in which no hand-off may expire. */
    JdbcLockBackend patientBackend() {
        return backend(shared, Duration.ofMinutes(1));
    }

    /** Returns a backend that waits for longer than a busy machine takes. */
    JdbcLockBackend backend(DataSource pool) {
        return backend(pool, Duration.ofSeconds(5));
    }

    private JdbcLockBackend backend(DataSource pool, Duration claimTime) {
        JdbcLockBackend backend =
                JdbcLockBackend.create(pool).claimTime(claimTime).replyTimeout(PATIENCE);
        backends.add(backend);
        return backend;
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url.apply(host, port), user, password);
    }

    /** Runs SQL in a new session, and returns its first value or "". */
    String query(String sql) {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
            return rows != null && rows.next() ? rows.getString(1) : "";
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        Flux.fromIterable(backends).flatMap(JdbcLockBackend::close).blockLast(PATIENCE);
        pools.forEach(HikariDataSource::close);
    }
}
