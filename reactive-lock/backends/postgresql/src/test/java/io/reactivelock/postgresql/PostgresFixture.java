package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Renewal;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.ReplyDelay;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A backend with its own schema, and a connection to inspect the stored rows. */
final class PostgresFixture implements AutoCloseable {
    static final Duration LEASE = Duration.ofMinutes(10);

    /** A waiter loses its place after three such intervals, and most tests never repeat its attempt. */
    static final Duration CHECK = Duration.ofMinutes(1);

    /** The longest claim time, for tests in which no hand-off may expire. */
    static final Duration CLAIM = Duration.ofMinutes(1);

    final PostgresServer server;
    final String schema = "locks_" + UUID.randomUUID().toString().replace("-", "");
    final ConnectionPool pool;
    final PostgresLockBackend backend;
    private final ConnectionPool admin;

    PostgresFixture(PostgresServer server) {
        this.server = server;
        admin = pool(factory(server.direct().host(), server.direct().port(), Map.of()), 1);
        execute("CREATE SCHEMA " + schema);
        pool = pool(factory(), ReplyDelay.rounds(16, 48));
        backend = otherBackend();
        backend.createSchema().block(PATIENCE);
    }

    /** Returns another client's backend on the same locks, with a reply timeout that suits a busy machine. */
    PostgresLockBackend otherBackend() {
        return PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
    }

    ConnectionFactory factory() {
        return factory(server.host(), server.port(), Map.of());
    }

    /** Returns a factory for the given address and driver options. */
    ConnectionFactory factory(String host, int port, Map<String, Object> driver) {
        ConnectionFactoryOptions.Builder options = ConnectionFactoryOptions.parse(server.r2dbcUrl())
                .mutate()
                .option(ConnectionFactoryOptions.HOST, host)
                .option(ConnectionFactoryOptions.PORT, port)
                .option(ConnectionFactoryOptions.CONNECT_TIMEOUT, PATIENCE)
                .option(Option.valueOf("schema"), schema)
                .option(Option.valueOf("applicationName"), schema);
        driver.forEach((name, value) -> options.option(Option.valueOf(name), value));
        return ConnectionFactories.get(options.build());
    }

    static ConnectionPool pool(ConnectionFactory factory, int size) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(factory)
                .initialSize(0)
                .maxSize(size)
                .build());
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

    /** Runs SQL on the fixture's own connection. */
    void execute(String sql) {
        Mono.usingWhen(
                        admin.create(),
                        connection -> Flux.from(connection.createStatement(sql).execute())
                                .flatMap(result -> Flux.from(result.getRowsUpdated()))
                                .then(),
                        Connection::close)
                .block(PATIENCE);
    }

    /** Returns the first value of a query as text, or "" if it has no row. */
    String query(String sql) {
        return get(Mono.usingWhen(
                admin.create(),
                connection -> Flux.from(connection.createStatement(sql).execute())
                        .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                        .next()
                        .defaultIfEmpty(""),
                Connection::close));
    }

    @Override
    public void close() {
        backend.close().block(PATIENCE);
        pool.close().block(PATIENCE);
        execute("DROP SCHEMA " + schema + " CASCADE");
        admin.close().block(PATIENCE);
    }
}
