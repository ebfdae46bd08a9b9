package io.reactivelock.fencing.sqlserver;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Result;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.ScriptedSqlServer;
import io.reactivelock.testservers.ScriptedSqlServer.Exchange;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@DisplayName("The guard, with the real driver on scripted replies,")
@Tag("full")
class SqlServerGuardRepliesTest {
    private static final String SELL = "UPDATE stock SET units = units - 1";

    private final List<ConnectionPool> pools = new CopyOnWriteArrayList<>();
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private volatile Consumer<Exchange> script = this::session;
    private final ScriptedSqlServer server = ScriptedSqlServer.start(exchange -> {
        sent.add(exchange.sql());
        script.accept(exchange);
    });
    private final SqlServerFencingGuard guard = SqlServerFencingGuard.create(
            pool(server.address()), FencingGuardOptions.defaults().replyTimeout(PATIENCE));
    private final FencingToken token = new FencingToken(7, newHolder());
    private final AtomicBoolean deadlock = new AtomicBoolean();
    private final AtomicInteger committed = new AtomicInteger();
    private long transaction;
    private boolean open;
    private boolean implicit;
    private int pending;

    private ConnectionPool pool(InetSocketAddress address) {
        String url = "r2dbc:mssql://user:secret@" + address.getHostString() + ":" + address.getPort() + "/shop";
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(url))
                .initialSize(0)
                .maxSize(1)
                .build());
        pools.add(pool);
        return pool;
    }

    @AfterEach
    void stop() {
        Flux.fromIterable(pools).flatMap(ConnectionPool::close).blockLast(PATIENCE);
        server.close();
    }

    @Test
    @DisplayName("accepts a table that another instance creates at the same time")
    void acceptsATableThatAnotherInstanceCreates() {
        script = exchange -> exchange.error(2714, 16);
        guard.createSchema().block(PATIENCE);

        script = exchange -> exchange.error(262, 14);
        assertThatThrownBy(() -> guard.createSchema().block(PATIENCE)).hasMessageContaining("262");
    }

    @Test
    @DisplayName("commits, and restores the session's settings")
    void commitsAndRestoresTheSessionsSettings() {
        assertThat(write(guard).block(PATIENCE)).isEqualTo("sold");

        assertThat(committed).hasValue(1);
        assertThat(sent).hasSize(4).noneMatch(sql -> sql.contains("HOLDLOCK"));
        assertThat(sent.get(0)).endsWith("SET LOCK_TIMEOUT 5000;");
        assertThat(sent.get(3)).startsWith("SET IMPLICIT_TRANSACTIONS OFF;").endsWith("SET LOCK_TIMEOUT 1234;");
    }

    @Test
    void doesNotGrowTheDriversStatementCache() {
        Mono<Integer> cached = guard.write(
                "item",
                token,
                connection -> Mono.just(assertThat(connection)
                        .extracting("connection.connectionOptions.preparedStatementCache.parsedSql", MAP)
                        .actual()
                        .size()));

        List<Integer> sizes = cached.repeat(3).skip(1).distinct().collectList().block(PATIENCE);

        assertThat(sizes).hasSize(1);
    }

    @Test
    @DisplayName("E1: commits nothing if the work retries or ignores a deadlock")
    void commitsOnlyTheCheckedTransaction() {
        deadlock.set(true);
        assertFails(guard.write("item", token, connection -> sell(connection).retry(1)), Kind.UNKNOWN);
        deadlock.set(true);
        assertFails(guard.write("item", token, connection -> sell(connection).onErrorComplete()), Kind.UNKNOWN);

        assertThat(sent).filteredOn(SELL::equals).hasSize(3);
        assertThat(committed).hasValue(0);
    }

    @Test
    @DisplayName("rolls back after an error, and keeps the connection")
    void rollsBackAfterAnErrorAndKeepsTheConnection() {
        RuntimeException own = new IllegalStateException("sold out");
        assertThatThrownBy(() -> guard.write(
                                "item", token, connection -> sell(connection).then(Mono.error(own)))
                        .block(PATIENCE))
                .isSameAs(own);
        assertThat(sent).endsWith(FenceStatements.reset(1234));
        deadlock.set(true);
        assertFails(write(guard), Kind.TRANSIENT);

        assertThat(committed).hasValue(0);
        assertThat(server.accepted()).isOne();
    }

    @Test
    @DisplayName("E1: starts no work for a stale token")
    void startsNoWorkForAStaleToken() {
        script = exchange -> {
            if (exchange.sql().endsWith(FenceStatements.READ)) {
                exchange.row(8L, newHolder().toString());
            }
        };

        assertThatThrownBy(() -> write(guard).block(PATIENCE)).isInstanceOf(StaleTokenException.class);
        assertThat(sent).doesNotContain(SELL);
    }

    @Test
    @DisplayName("O4: fences off by an update alone, and reads the padded holder")
    void fencesOffWithASingleUpdate() {
        assertThat(guard.fenceOff("item", 7).block(PATIENCE)).isTrue();
        assertThat(sent).singleElement().asString().endsWith(FenceStatements.REPLACE);

        script = exchange -> {};
        assertThat(guard.fenceOff("item", 7).block(PATIENCE)).isFalse();
        assertThat(sent).noneMatch(sql -> sql.contains("INSERT"));

        script = exchange -> exchange.row(7L, "%-32s".formatted("0"));
        assertThat(guard.highestToken("item").block(PATIENCE)).isEqualTo(new FencingToken(7, FencingGuard.NOBODY));
    }

    @Test
    @DisplayName("refuses a resource that has no key of its own")
    void refusesAmbiguousResources() {
        String longest = "\u00e9".repeat(256);
        for (String resource : List.of("item\0", "item\ud800", longest + "x")) {
            assertThatThrownBy(() -> guard.advance(resource, token).block(PATIENCE))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> guard.fenceOff(resource, 7).block(PATIENCE))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> guard.highestToken(resource).block(PATIENCE))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> guard.write(resource, token, SqlServerGuardRepliesTest::sell)
                            .block(PATIENCE))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(sent).isEmpty();

        guard.advance(longest, token).block(PATIENCE);
        guard.advance("item\0part ", token).block(PATIENCE);
        assertThat(sent).hasSize(2);
    }

    @Test
    void namesTheResourceOfAnUnconfirmedCommit() {
        failAfter("COMMIT", 3948, 16);

        assertThatThrownBy(() -> write(guard).block(PATIENCE))
                .hasMessageStartingWith("write of 'item': the commit was not confirmed");
    }

    @Test
    @DisplayName("ignores the row of an advance, check or commit that fails afterwards")
    void ignoresTheRowOfAStatementThatFailsAfterwards() {
        failAfter(FenceStatements.RAISE, 9002, 17);
        assertFails(guard.advance("item", token), Kind.TRANSIENT);
        failAfter(FenceStatements.CHECK, 3960, 16);
        assertFails(write(guard), Kind.TRANSIENT);
        assertThat(sent).doesNotContain(SELL);
        failAfter("COMMIT", 3948, 16);
        assertFails(write(guard), Kind.UNKNOWN);

        guard.advance("item", token).block(PATIENCE);
        assertThat(server.accepted()).isEqualTo(2);
    }

    @Test
    @DisplayName("ends the session of a cancelled write")
    void discardsOnCancel() {
        Sinks.One<String> working = Sinks.one();
        guard.write(
                        "item",
                        token,
                        connection ->
                                sell(connection).doOnNext(working::tryEmitValue).then(Mono.never()))
                .takeUntilOther(working.asMono())
                .block(PATIENCE);

        guard.advance("item", token).block(PATIENCE);
        assertThat(server.accepted()).isEqualTo(2);
    }

    @Test
    @DisplayName("G10: leaves a read-only server, and then a silent server")
    void leavesAReadOnlyOrSilentServer() {
        try (ScriptedSqlServer second = ScriptedSqlServer.start(this::session);
                TcpProxy endpoint = TcpProxy.to(
                        server.address().getHostString(), server.address().getPort())) {
            ConnectionPool pool = pool(new InetSocketAddress(endpoint.host(), endpoint.port()));
            SqlServerFencingGuard patient = SqlServerFencingGuard.create(pool, guard.options());
            write(patient).block(PATIENCE);

            failAfter(FenceStatements.CHECK, 3906, 16);
            endpoint.moveTo(second.address().getHostString(), second.address().getPort());
            assertFails(write(patient), Kind.TRANSIENT);
            write(patient).block(PATIENCE);

            endpoint.connections().forEach(connection -> connection.swallowRequests());
            SqlServerFencingGuard hasty = SqlServerFencingGuard.create(
                    borrowFrom(pool),
                    guard.options().lockTimeout(Duration.ofMillis(100)).replyTimeout(Duration.ofMillis(250)));
            assertFails(write(hasty), Kind.UNKNOWN);
            write(patient).block(PATIENCE);
            assertThat(committed).hasValue(3);
        }
    }

    /** Borrows in advance, so that a short limit cannot pass before the guard has the connection. */
    private static ConnectionFactory borrowFrom(ConnectionPool pool) {
        Connection borrowed = pool.create().blockOptional(PATIENCE).orElseThrow();
        return new ConnectionFactory() {
            @Override
            public Mono<Connection> create() {
                return Mono.just(borrowed);
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return pool.getMetadata();
            }
        };
    }

    private Mono<String> write(SqlServerFencingGuard writer) {
        return writer.write("item", token, SqlServerGuardRepliesTest::sell);
    }

    private static Mono<String> sell(Connection connection) {
        return Flux.defer(() -> connection.createStatement(SELL).execute())
                .concatMap(Result::getRowsUpdated)
                .then(Mono.just("sold"));
    }

    private static void assertFails(Mono<?> call, Kind kind) {
        assertThatThrownBy(() -> call.block(PATIENCE)).hasFieldOrPropertyWithValue("kind", kind);
    }

    private void failAfter(String statement, int number, int severity) {
        script = exchange -> {
            session(exchange);
            if (exchange.sql().contains(statement)) {
                exchange.error(number, severity);
            }
        };
    }

    /** Follows Microsoft's description of explicit, implicit and auto-commit transactions. */
    private synchronized void session(Exchange exchange) {
        String sql = exchange.sql();
        if (sql.contains("BEGIN TRANSACTION")) {
            exchange.row(1234L);
            begin();
            implicit = sql.contains("IMPLICIT_TRANSACTIONS ON");
        } else if (sql.equals(SELL)) {
            update(exchange);
        } else if (sql.contains("@resource")) {
            exchange.row(transaction);
        } else {
            boolean same = !sql.contains("CURRENT_TRANSACTION_ID()") || sql.contains("_ID() = " + transaction + " ");
            if (open && same && sql.contains("COMMIT")) {
                committed.addAndGet(pending);
                exchange.row(1L);
            }
            open = false;
        }
    }

    private void begin() {
        transaction++;
        open = true;
        pending = 0;
    }

    private void update(Exchange exchange) {
        if (!open && implicit) {
            begin();
        }
        if (deadlock.getAndSet(false)) {
            open = false;
            exchange.error(1205, 13);
        } else if (open) {
            pending++;
        } else {
            committed.incrementAndGet();
        }
    }
}
