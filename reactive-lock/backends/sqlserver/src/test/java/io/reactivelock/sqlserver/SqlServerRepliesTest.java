package io.reactivelock.sqlserver;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.ScriptedSqlServer;
import io.reactivelock.testservers.ScriptedSqlServer.Exchange;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@DisplayName("The backend, with the real driver on scripted replies,")
@Tag("full")
class SqlServerRepliesTest implements MovedEndpointContract {
    private final List<ConnectionPool> pools = new CopyOnWriteArrayList<>();
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private volatile Consumer<Exchange> script = exchange -> {};
    private final ScriptedSqlServer server = ScriptedSqlServer.start(exchange -> {
        sent.add(exchange.sql());
        script.accept(exchange);
    });
    private final SqlServerLockBackend backend = new SqlServerLockBackend(pool(server.address()), PATIENCE, PATIENCE);
    private final Mono<AttemptResult> attempt =
            Mono.defer(() -> backend.tryAcquire(new AcquireCommand("job", newHolder(), PATIENCE, 0, 1)));
    private final Map<String, byte[]> holders = new HashMap<>();
    private long token;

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
        backend.createSchema().block(PATIENCE);

        script = exchange -> exchange.error(262, 14);
        assertThatThrownBy(() -> backend.createSchema().block(PATIENCE)).hasMessageContaining("262");
    }

    @Test
    @DisplayName("ignores the row of a statement that fails afterwards")
    void ignoresTheRowOfAStatementThatFailsLater() {
        script = exchange -> {
            exchange.row(42L);
            exchange.error(9002, 17);
        };

        assertFails(attempt, Kind.TRANSIENT);
        assertFails(backend.release("job", newHolder()), Kind.TRANSIENT);
    }

    @Test
    @DisplayName("A7, G10: classifies errors by number, and replaces only useless connections")
    void classifiesByNumber() {
        failsWith(Map.of(1205, 13, 1222, 16, 3960, 16, 49918, 16, 10936, 16), Kind.TRANSIENT);
        failsWith(Map.of(208, 16, 229, 14), Kind.PERMANENT);
        assertThat(server.accepted()).isOne();

        failsWith(Map.of(983, 14, 988, 14, 952, 16, 3948, 16, 3906, 16, 954, 14, 979, 14, 4221, 16), Kind.TRANSIENT);
        failsWith(Map.of(40197, 17, 9001, 21), Kind.UNKNOWN);
        assertThat(server.accepted()).isEqualTo(10);
    }

    @Test
    @DisplayName("leaves the race for a new name to the primary key, with bounded waits and no range lock")
    void reportsBusyAfterLosingTheRaceForTheFirstRow() {
        script = exchange -> {
            if (exchange.sql().endsWith(LockSql.TAKE_FIRST)) {
                exchange.row(42L);
                exchange.error(2627, 14);
            }
        };

        assertThat(attempt.block(PATIENCE)).isInstanceOf(AttemptResult.Busy.class);
        assertThat(sent)
                .hasSize(3)
                .allSatisfy(sql ->
                        assertThat(sql).startsWith("SET LOCK_TIMEOUT 2000;").doesNotContain("HOLDLOCK"));
    }

    @Test
    @DisplayName("D11: deletes unused names in one statement, and reports its failure")
    void forgetsUnusedNames() {
        script = exchange -> exchange.row(42L);
        assertThat(backend.forgetUnused("", Duration.ofHours(1)).block(PATIENCE))
                .isFalse();
        assertThat(sent).singleElement().asString().endsWith(LockSql.FORGET);

        script = exchange -> exchange.error(229, 14);
        assertFails(backend.forgetUnused("order:", Duration.ZERO), Kind.PERMANENT);
    }

    @Test
    @DisplayName("B8: renews the other leases of a batch that a locked row has failed")
    void renewsBesideALockedRow() {
        Renewal slow = new Renewal("slow", newHolder(), PATIENCE);
        Renewal other = new Renewal("other", newHolder(), PATIENCE);
        script = exchange -> {
            if (new String(exchange.parameter("@name0"), UTF_8).equals(slow.name())) {
                exchange.error(1222, 16);
            } else {
                exchange.row((Object) exchange.parameter("@holder0"));
            }
        };
        List<RenewalResult> results = new CopyOnWriteArrayList<>();

        assertFails(backend.renew(List.of(slow, other)).doOnNext(results::add).then(), Kind.TRANSIENT);

        assertThat(results).containsExactly(new RenewalResult.Renewed(other.holder(), PATIENCE));
    }

    private void failsWith(Map<Integer, Integer> severities, Kind kind) {
        severities.forEach((number, severity) -> {
            script = exchange -> exchange.error(number, severity);
            assertFails(attempt, kind);
        });
    }

    @Override
    public Deployment deploy(OldServer old) {
        script = this::primary;
        ScriptedSqlServer second = ScriptedSqlServer.start(this::primary);
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return server.address();
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                return SqlServerLockBackend.create(pool(address));
            }

            @Override
            public InetSocketAddress failOver() {
                if (old == OldServer.REJECTS_WRITES) {
                    script = exchange -> exchange.error(3906, 16);
                }
                return second.address();
            }

            @Override
            public void close() {
                second.close();
            }
        };
    }

    /** Answers like a lock table in which no lease expires. */
    private synchronized void primary(Exchange exchange) {
        String sql = exchange.sql();
        for (int i = 0; sql.contains("@holder" + i); i++) {
            byte[] holder = exchange.parameter("@holder" + i);
            if (Arrays.equals(holders.get(new String(exchange.parameter("@name" + i), UTF_8)), holder)) {
                exchange.row((Object) holder);
            }
        }
        if (sql.endsWith(LockSql.TAKE) || sql.endsWith(LockSql.RELEASE)) {
            String name = new String(exchange.parameter("@name"), UTF_8);
            byte[] holder = exchange.parameter("@holder");
            if (Arrays.equals(holders.computeIfAbsent(name, free -> holder), holder)) {
                exchange.row(++token);
                if (sql.endsWith(LockSql.RELEASE)) {
                    holders.remove(name);
                }
            }
        }
    }
}
