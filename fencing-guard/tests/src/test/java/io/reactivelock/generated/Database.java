package io.reactivelock.generated;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Result;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.mysqlclient.MySQLBuilder;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.mysqlclient.SslMode;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.ClientBuilder;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** An empty database or schema, with pools of a pair's driver. Inspections use JDBC, apart from the tested driver. */
public final class Database implements AutoCloseable {
    private final Pair pair;
    private final Connection inspector;
    private final String r2dbcUrl;
    private final String jdbcUrl;
    private final Supplier<ClientBuilder<Pool>> vertxClient;
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));

    private Database(
            Pair pair,
            Connection inspector,
            String jdbcUrl,
            String r2dbcUrl,
            Supplier<ClientBuilder<Pool>> vertxClient) {
        this.pair = pair;
        this.inspector = inspector;
        this.jdbcUrl = jdbcUrl;
        this.r2dbcUrl = r2dbcUrl;
        this.vertxClient = vertxClient;
    }

    public static Database create(Pair pair) throws SQLException {
        return create(pair, UnaryOperator.identity());
    }

    /** Creates a database whose clients all connect to the address that the route returns, such as a proxy's. */
    public static Database create(Pair pair, UnaryOperator<InetSocketAddress> route) throws SQLException {
        return switch (pair.server()) {
            case POSTGRESQL -> onPostgres(pair, PostgresServer.shared(), route);
            case MARIADB -> onMySql(pair, MySqlServer.shared(MySqlFlavour.MARIADB), route);
            case MYSQL -> onMySql(pair, MySqlServer.shared(MySqlFlavour.MYSQL), route);
        };
    }

    private static Database onPostgres(Pair pair, PostgresServer server, UnaryOperator<InetSocketAddress> route)
            throws SQLException {
        InetSocketAddress target = route.apply(InetSocketAddress.createUnresolved(server.host(), server.port()));
        String hostAndPort = target.getHostString() + ":" + target.getPort();
        String r2dbcUrl = server.r2dbcUrl().replace(server.host() + ":" + server.port(), hostAndPort);
        String schema = "generated_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
        String address = hostAndPort + "/" + server.database();
        PgConnectOptions options = new PgConnectOptions()
                .setHost(target.getHostString())
                .setPort(target.getPort())
                .setDatabase(server.database())
                .setUser(server.username())
                .setPassword(server.password())
                .addProperty("search_path", schema);
        String jdbcUrl = "jdbc:postgresql://" + address + "?currentSchema=" + schema + "&user="
                + URLEncoder.encode(server.username(), UTF_8) + "&password="
                + URLEncoder.encode(server.password(), UTF_8);
        Database database = new Database(
                pair,
                DriverManager.getConnection(jdbcUrl),
                jdbcUrl,
                // by default, the driver keeps every statement prepared, and a long run has millions
                r2dbcUrl + (r2dbcUrl.contains("?") ? "&" : "?") + "schema=" + schema
                        + "&preparedStatementCacheQueries=256",
                () -> PgBuilder.pool().connectingTo(options));
        database.execute("CREATE SCHEMA " + schema);
        return database;
    }

    private static Database onMySql(Pair pair, MySqlServer server, UnaryOperator<InetSocketAddress> route)
            throws SQLException {
        InetSocketAddress target = route.apply(InetSocketAddress.createUnresolved(server.host(), server.port()));
        MySqlDatabase database = server.newDatabase().at(target.getHostString(), target.getPort());
        return new Database(
                pair,
                database.connect(),
                pair.driver().startsWith("mysql-connector-j")
                        ? database.jdbcUrl().replace("jdbc:mariadb:", "jdbc:mysql:")
                        : database.jdbcUrl(),
                pair.driver().equals("r2dbc-mysql") ? database.r2dbcMysqlUrl() : database.r2dbcMariadbUrl(),
                // by default, Vert.x 5.2 leaks a socket whenever it falls back from an untrusted certificate
                () -> MySQLBuilder.pool()
                        .connectingTo(
                                MySQLConnectOptions.fromUri(database.vertxUri()).setSslMode(SslMode.DISABLED)));
    }

    public Pair pair() {
        return pair;
    }

    public String jdbcUrl() {
        return jdbcUrl;
    }

    public String r2dbcUrl() {
        return r2dbcUrl;
    }

    public Vertx vertx() {
        return vertx;
    }

    /** Returns a pool of one connection, which starts its session with the given statement. */
    public ConnectionPool r2dbcPool(String first) {
        return r2dbcPool(first, 1);
    }

    public ConnectionPool r2dbcPool(String first, int size) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(r2dbcFactory("", List.of(first)))
                .initialSize(0)
                .maxSize(size)
                .build());
    }

    /** Returns the driver's factory with further options in its URL. Each session starts with the given statements. */
    public ConnectionFactory r2dbcFactory(String options, List<String> first) {
        return new Prepared(ConnectionFactories.get(options.isEmpty() ? r2dbcUrl : r2dbcUrl + "&" + options), first);
    }

    /** Returns a pool of one connection, which starts its session with the given statement. */
    public Pool vertxPool(String first) {
        return vertxClient
                .get()
                .with(new PoolOptions().setMaxSize(1))
                .withConnectHandler(
                        connection -> connection.query(first).execute().onSuccess(done -> connection.close()))
                .using(vertx)
                .build();
    }

    /** Runs statements in auto-commit, and returns the first column of their rows. */
    public List<String> execute(String... statements) {
        List<String> values = new ArrayList<>();
        try (Statement statement = inspector.createStatement()) {
            for (String sql : statements) {
                if (statement.execute(sql)) {
                    try (ResultSet rows = statement.getResultSet()) {
                        while (rows.next()) {
                            values.add(rows.getString(1));
                        }
                    }
                }
            }
        } catch (SQLException e) {
            throw new IllegalStateException("an inspection failed on " + pair, e);
        }
        return values;
    }

    @Override
    public void close() throws SQLException {
        inspector.close();
        Patience.await("the end of Vert.x", vertx.close());
    }

    /** Runs the first statements on each new connection. A pool's own hook would run for each borrower. */
    private static final class Prepared implements ConnectionFactory {
        private final ConnectionFactory driver;
        private final List<String> first;

        Prepared(ConnectionFactory driver, List<String> first) {
            this.driver = driver;
            this.first = first;
        }

        @Override
        public Mono<? extends io.r2dbc.spi.Connection> create() {
            return Mono.from(driver.create())
                    .delayUntil(connection -> Flux.fromIterable(first)
                            .concatMap(sql -> connection.createStatement(sql).execute())
                            .concatMap(Result::getRowsUpdated));
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return driver.getMetadata();
        }
    }
}
