package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.assertj.core.api.ObjectAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** A database of an ordinary user with the guard's schema. Each test gets a new row of stock, and its resource. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Shop implements Target {
    static final Duration PATIENCE = Duration.ofMinutes(2);
    static final String STOCK = "(id INT PRIMARY KEY, quantity INT NOT NULL DEFAULT 0, note VARCHAR(100))";

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private final AtomicInteger ids = new AtomicInteger();
    private final List<ConnectionPool> pools = new CopyOnWriteArrayList<>();

    MySqlDatabase database;
    ConnectionPool pool;
    R2dbcFencingGuard guard;
    int id;
    String resource;

    @BeforeAll
    void open() {
        database = server().newDatabase();
        database.execute("CREATE TABLE stock " + STOCK);
        pool = pool(database, 8);
        guard = MySqlFencingGuard.create(pool);
        await(guard.createSchema());
    }

    @BeforeEach
    void nextItem() {
        id = ids.incrementAndGet();
        resource = "item:" + id;
        run("INSERT INTO stock (id) VALUES (" + id + ")");
    }

    @AfterAll
    void closePools() {
        pools.forEach(ConnectionPool::dispose);
    }

    ConnectionFactory factory(MySqlDatabase target) {
        return ConnectionFactories.get(url(target));
    }

    ConnectionPool pool(MySqlDatabase target, int size, String... setUp) {
        ConnectionPool created = new ConnectionPool(ConnectionPoolConfiguration.builder(factory(target))
                .initialSize(0)
                .postAllocate(connection -> Flux.just(setUp)
                        .concatMap(sql -> execute(connection, sql))
                        .then())
                .maxSize(size)
                .build());
        pools.add(created);
        return created;
    }

    static FencingToken token(long value) {
        return new FencingToken(value, new Holder(1, value));
    }

    String increment() {
        return "UPDATE stock SET quantity = quantity + 1 WHERE id = " + id;
    }

    Mono<Long> increment(Connection connection) {
        return execute(connection, increment());
    }

    int quantity() {
        return Integer.parseInt(value("SELECT quantity FROM stock WHERE id = " + id));
    }

    void run(String sql) {
        await(on(pool, connection -> execute(connection, sql)));
    }

    String value(String sql) {
        return value(pool, sql);
    }

    static String value(ConnectionFactory factory, String sql) {
        return await(on(factory, connection -> value(connection, sql)));
    }

    /** Starts a write that has incremented the stock, and stays open until the sink completes. */
    CompletableFuture<Long> openWrite(R2dbcFencingGuard writer, FencingToken token, Sinks.Empty<Void> end) {
        CompletableFuture<Long> written = new CompletableFuture<>();
        CompletableFuture<Long> result = writer.write(
                        resource,
                        token,
                        connection -> increment(connection)
                                .doOnNext(written::complete)
                                .delayUntil(rows -> end.asMono()))
                .doOnError(written::completeExceptionally)
                .toFuture();
        await(Mono.fromFuture(written));
        return result;
    }

    /** Waits until a session of the test's user runs a statement that matches the pattern. */
    void awaitRunning(String pattern, boolean running) {
        String count = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND INFO LIKE '"
                + pattern + "'";
        until(() -> database.execute(count).get(0).equals("0") != running);
    }

    static void until(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(20))
                .onBackpressureDrop()
                .publishOn(Schedulers.boundedElastic(), 1)
                .filter(tick -> condition.getAsBoolean())
                .blockFirst(PATIENCE);
    }

    static <T> Mono<T> on(ConnectionFactory factory, Function<Connection, Mono<T>> work) {
        return Mono.usingWhen(factory.create(), work, Connection::close);
    }

    static Mono<Long> execute(Connection connection, String sql) {
        return Flux.defer(() -> connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .reduce(0L, Long::sum);
    }

    static Mono<String> value(Connection connection, String sql) {
        return Flux.defer(() -> connection.createStatement(sql).execute())
                .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                .single();
    }

    static <T> T await(Mono<T> call) {
        return call.block(PATIENCE);
    }

    static ObjectAssert<Object> assertThatResult(Mono<?> call) {
        return assertThat((Object) await(call));
    }

    static void assertStale(Mono<?> call, long highest) {
        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        StaleTokenException.class, e -> assertThat(e.highest()).isEqualTo(highest));
    }

    static void assertFails(Mono<?> call, Kind kind, String message) {
        assertThatThrownBy(() -> await(call))
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }
}
