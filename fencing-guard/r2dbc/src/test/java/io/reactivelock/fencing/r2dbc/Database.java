package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.internal.postgresql.SentSql;
import io.reactivelock.testservers.PostgresServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A separate PostgreSQL schema with the guard's tables, and the tables {@code balance} and {@code log} for tests. If the
 * server's replies are delayed, the methods that prepare and inspect the schema bypass the delay.
 */
public final class Database implements GuardDatabase {
    /** The script takes a lock that all schemas share. A long queue for it waits here, where no timeout runs. */
    private static final Object SCRIPT = new Object();

    private static @Nullable Database shared;

    private final PostgresServer server;

    private final String schema;

    private final ConnectionPool own;

    private Database(PostgresServer server, String schema) {
        this.server = server;
        this.schema = schema;
        this.own = new ConnectionPool(ConnectionPoolConfiguration.builder(direct(schema))
                .initialSize(0)
                .maxSize(4)
                .maxIdleTime(Duration.ofSeconds(1))
                .build());
    }

    public static Database create(PostgresServer server) {
        Database database = empty(server);
        synchronized (SCRIPT) {
            R2dbcFencingGuard.create(database.direct(database.schema), GuardContract.PATIENT)
                    .createSchema()
                    .block(PATIENCE);
        }
        // seq grows under the row lock of balance, so the log has the order of the writes
        database.execute(
                "CREATE TABLE balance (resource text PRIMARY KEY, seq bigint NOT NULL, amount bigint NOT NULL)");
        database.execute("CREATE TABLE log (resource text, seq bigint, token bigint, op text, previous bigint,"
                + " UNIQUE (resource, token, op))");
        return database;
    }

    /** Returns the schema that all contracts of this JVM share. */
    public static synchronized Database shared() {
        if (shared == null) {
            shared = create(PostgresServer.shared());
        }
        return shared;
    }

    public static Database empty(PostgresServer server) {
        String schema = "guard_" + UUID.randomUUID().toString().replace("-", "");
        Database database = new Database(server, schema);
        Mono.usingWhen(
                        database.direct("public").create(),
                        connection -> Mono.from(connection
                                        .createStatement("CREATE SCHEMA " + schema)
                                        .execute())
                                .then(),
                        Connection::close)
                .block(PATIENCE);
        return database;
    }

    @Override
    public Database empty() {
        return empty(server);
    }

    @Override
    public Database another() {
        return create(server);
    }

    @Override
    public boolean isShared() {
        synchronized (Database.class) {
            return equals(shared);
        }
    }

    @Override
    public Database owner() {
        return this;
    }

    public PostgresServer server() {
        return server;
    }

    public String schema() {
        return schema;
    }

    public ConnectionFactory factory() {
        return factory(server.host(), server.port());
    }

    public ConnectionFactory factory(String host, int port) {
        return factory(host, port, schema);
    }

    /** Returns a connection factory with these driver options. */
    public ConnectionFactory factory(Map<String, Object> driver) {
        return factory(server.host(), server.port(), driver);
    }

    /** Returns a connection factory for another address, with these driver options. */
    public ConnectionFactory factory(String host, int port, Map<String, Object> driver) {
        ConnectionFactoryOptions.Builder options = options(host, port, schema);
        driver.forEach((name, value) -> options.option(Option.valueOf(name), value));
        return ConnectionFactories.get(options.build());
    }

    private ConnectionFactory direct(String searchPath) {
        return factory(server.direct().host(), server.direct().port(), searchPath);
    }

    private ConnectionFactory factory(String host, int port, String searchPath) {
        return ConnectionFactories.get(options(host, port, searchPath).build());
    }

    private ConnectionFactoryOptions.Builder options(String host, int port, String searchPath) {
        return ConnectionFactoryOptions.parse(server.r2dbcUrl())
                .mutate()
                .option(ConnectionFactoryOptions.HOST, host)
                .option(ConnectionFactoryOptions.PORT, port)
                .option(ConnectionFactoryOptions.CONNECT_TIMEOUT, PATIENCE)
                .option(Option.valueOf("schema"), searchPath)
                // Otherwise each of thousands of connections queries types that no test uses.
                .option(Option.valueOf("autodetectExtensions"), false)
                .option(Option.valueOf("applicationName"), schema);
    }

    public ConnectionPool pool(int size) {
        return pool(factory(), size);
    }

    public static ConnectionPool pool(ConnectionFactory factory, int size) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(factory)
                .initialSize(0)
                .maxSize(size)
                .build());
    }

    /** Runs SQL on a connection that the guard does not use. */
    @Override
    public void execute(String sql) {
        Mono.usingWhen(own.create(), connection -> run(connection, sql), Connection::close)
                .block(PATIENCE);
    }

    public List<Long> numbers(String sql) {
        return Objects.requireNonNull(
                Flux.usingWhen(own.create(), connection -> query(connection, sql), Connection::close)
                        .collectList()
                        .block(PATIENCE));
    }

    @Override
    public long number(String sql) {
        return numbers(sql).get(0);
    }

    /** Returns the riskiest value of {@code standard_conforming_strings}, which PostgreSQL 19 cannot turn off. */
    String laxestConformingStrings() {
        return number("SELECT current_setting('server_version_num')::bigint") < 190_000 ? "off" : "on";
    }

    public Connection connect() {
        return Objects.requireNonNull(Mono.from(factory().create()).block(PATIENCE));
    }

    /** Returns a connection with an open transaction at this isolation level. */
    public Connection begin(String isolation) {
        Connection connection = connect();
        run(connection, "BEGIN ISOLATION LEVEL " + isolation).block(PATIENCE);
        return connection;
    }

    public static Mono<Void> run(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute())
                .flatMap(result -> Flux.from(result.getRowsUpdated()))
                .then();
    }

    public static Flux<Long> query(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute())
                .concatMap(result -> result.map((row, metadata) -> row.get(0, Long.class)));
    }

    public static void close(Connection... connections) {
        Flux.fromArray(connections)
                .concatMap(connection -> Mono.from(connection.close()).onErrorComplete())
                .then()
                .block(PATIENCE);
    }

    /** Counts the sessions that wait for a lock in a statement that contains this text. */
    @Override
    public long blocked(String statement) {
        return number(
                otherSessions("wait_event_type = 'Lock' AND state = 'active' AND query LIKE '%" + statement + "%'"));
    }

    @Override
    public String host() {
        return server.host();
    }

    @Override
    public int port() {
        return server.port();
    }

    @Override
    public ConnectionFactory sessions(String host, int port, Map<String, String> settings) {
        ConnectionFactory factory = factory(host, port);
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            factory = new InitializingFactory(factory, setting.getKey(), setting.getValue());
        }
        return factory;
    }

    @Override
    public String sql(String text) {
        return text;
    }

    @Override
    public String quoted(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }

    @Override
    public String textType() {
        return "text";
    }

    @Override
    public String sessionId() {
        return "SELECT pg_catalog.pg_backend_pid()";
    }

    @Override
    public String sleep(double seconds) {
        return "DO 'BEGIN PERFORM pg_sleep(" + seconds + "); END'";
    }

    @Override
    public String daysAgo(int days) {
        return "now() - interval '" + 24 * days + " hours'";
    }

    @Override
    public String uniqueViolation() {
        return "23505";
    }

    @Override
    public int commitBytes() {
        return 6 + SentSql.COMMIT.length(); // type, length, the text and a zero
    }

    @Override
    public Mono<Void> begin(GuardSession session, String isolation) {
        return session.begin().then(Mono.defer(() -> session.run("SET TRANSACTION ISOLATION LEVEL " + isolation)));
    }

    @Override
    public Mono<Void> admit(GuardSession session) {
        return Mono.empty();
    }

    @Override
    public void kill(long session) {
        execute("SELECT pg_terminate_backend(" + session + ")");
    }

    @Override
    public void awaitEnded(long session) {
        await("SELECT count(*) FROM pg_stat_activity WHERE pid = " + session, 0);
    }

    @Override
    public long openTransactions() {
        return number(otherSessions("state LIKE 'idle in transaction%'"));
    }

    @Override
    public void awaitIdle() {
        await(otherSessions("state <> 'idle'"), 0);
    }

    @Override
    public void awaitSleeping(long sessions) {
        await(otherSessions("wait_event = 'PgSleep'"), sessions);
    }

    @Override
    public void awaitNoStatement() {
        await(otherSessions("state = 'active'"), 0);
    }

    private String otherSessions(String condition) {
        return "SELECT count(*) FROM pg_stat_activity WHERE application_name = '" + schema
                + "' AND pid <> pg_backend_pid() AND " + condition;
    }

    public static String resource() {
        return "order:" + UUID.randomUUID();
    }

    public static FencingToken token(long value) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new FencingToken(value, new Holder(random.nextLong(), random.nextLong()));
    }
}
