package io.reactivelock.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Renewal;
import io.reactivelock.sql.internal.SqlValues;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.ReplyDelay;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A backend with a database and an ordinary user of its own. Closes the backends and pools that it creates. */
final class MySqlFixture implements AutoCloseable {
    /** The condition for a sleeping listener in the process list. */
    static final String ASLEEP = "(state = 'User sleep' OR state LIKE 'Waiting in MASTER_GTID_WAIT%')";

    static final Duration CHECK = Duration.ofMinutes(1);
    static final Duration LEASE = Duration.ofMinutes(10);

    /** The longest claim time, for tests in which no hand-off may expire. */
    static final Duration CLAIM = Duration.ofMinutes(1);

    /** The driver of all tests that name none: {@code -Dreactivelock.mysql.driver=mysql} selects r2dbc-mysql. */
    static final Function<MySqlDatabase, String> DRIVER =
            "mysql".equals(System.getProperty("reactivelock.mysql.driver"))
                    ? MySqlDatabase::r2dbcMysqlUrl
                    : MySqlDatabase::r2dbcMariadbUrl;

    final MySqlServer server;
    final MySqlDatabase database;
    final ConnectionPool pool;
    final MySqlLockBackend backend;
    private final Function<MySqlDatabase, String> driver;
    private final String[] settings;
    private final List<MySqlLockBackend> backends = new CopyOnWriteArrayList<>();
    private final List<ConnectionPool> pools = new CopyOnWriteArrayList<>();

    MySqlFixture(MySqlServer server) {
        this(server, DRIVER);
    }

    /**
     * @param driver returns the URL of a database
     * @param settings the statements with which each session of a backend begins
     */
    MySqlFixture(MySqlServer server, Function<MySqlDatabase, String> driver, String... settings) {
        this.settings = settings;
        this.server = server;
        this.driver = driver;
        database = server.newDatabase();
        pool = pool(factory(database), ReplyDelay.rounds(16, 48));
        backend = otherBackend();
        (ReplyDelay.isSet() ? backendOn(direct()) : backend).createSchema().block(PATIENCE);
    }

    /** Returns another client's backend over the same locks. */
    MySqlLockBackend otherBackend() {
        return own(MySqlLockBackend.create(pool));
    }

    /** Returns a backend with a small pool for another user or address. */
    MySqlLockBackend backendOn(MySqlDatabase other) {
        return own(MySqlLockBackend.create(pool(factory(other), 4)));
    }

    /** Returns a copy that waits for longer than a busy machine takes. */
    MySqlLockBackend own(MySqlLockBackend other) {
        MySqlLockBackend patient = other.replyTimeout(PATIENCE);
        backends.add(patient);
        return patient;
    }

    ConnectionFactory factory(MySqlDatabase other) {
        ConnectionFactory plain = ConnectionFactories.get(driver.apply(other) + "&connectTimeout=" + PATIENCE);
        return factory(
                plain,
                Mono.<Connection>defer(() -> Mono.from(plain.create())).delayUntil(session -> run(session, settings)));
    }

    /** Returns a factory that looks like the driver's, with other connections. */
    static ConnectionFactory factory(ConnectionFactory like, Mono<Connection> connections) {
        return new ConnectionFactory() {
            @Override
            public Mono<Connection> create() {
                return connections;
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return like.getMetadata();
            }
        };
    }

    /** Runs statements on a connection, and emits the first column of their rows as text. */
    static Mono<List<String>> run(Connection connection, String... statements) {
        return Flux.just(statements)
                .concatMap(sql -> connection.createStatement(sql).execute())
                .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                .collectList();
    }

    ConnectionPool pool(ConnectionFactory factory, int size) {
        ConnectionPool created = new ConnectionPool(ConnectionPoolConfiguration.builder(factory)
                .initialSize(0)
                .maxSize(size)
                .build());
        pools.add(created);
        return created;
    }

    /** Returns the holder as an SQL literal. */
    static String literal(Holder holder) {
        return "x'" + HexFormat.of().formatHex(SqlValues.bytes(holder)) + "'";
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    static Renewal renewal(String name, Holder holder) {
        return new Renewal(name, holder, LEASE);
    }

    AttemptResult tryAcquire(String name, Holder holder) {
        return get(backend.tryAcquire(command(name, holder)));
    }

    AttemptResult enqueue(String name, Holder holder) {
        return get(backend.enqueue(command(name, holder), CHECK));
    }

    boolean release(String name, Holder holder) {
        return get(backend.release(name, holder));
    }

    /** Runs statements in one new session, and commits them even if the server's default is not to. */
    void execute(String... statements) {
        direct().execute(Stream.concat(Stream.of("SET autocommit = 1"), Stream.of(statements))
                .toArray(String[]::new));
    }

    /** Returns the first value of a query as text, or "" if it has no row. */
    String query(String sql) {
        List<String> column = direct().execute(sql);
        return column.isEmpty() ? "" : String.valueOf(column.get(0));
    }

    private MySqlDatabase direct() {
        return database.at(server.direct().host(), server.direct().port());
    }

    /** A pool fails to close a connection that a test has cut. */
    @Override
    public void close() {
        Flux.fromIterable(backends).flatMap(MySqlLockBackend::close).blockLast(PATIENCE);
        Flux.fromIterable(pools).flatMap(each -> each.close().onErrorComplete()).blockLast(PATIENCE);
    }
}
