package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.pool.PoolBuilder;

/**
 * A pool for reads behind a load balancer. Its first connection leads to a current server, and its second to a standby
 * that has stopped replaying. A holder that uses both must be refused, and must never see the old rows.
 */
@Tag("nightly")
class BalancedReadsTest {
    private static final String COUNT = "SELECT count(*) FROM plain";
    private static final String LIMIT = "reactive-lock.fencing.lock-timeout=3s";

    private static PostgresServer server;
    private static Site primary;
    private static PostgresCopy current;
    private static PostgresCopy lagging;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        primary = Site.create(server).withGuard();
        lagging = PostgresCopy.following(server, server.host(), server.port());
        primary.onPort(lagging.port()).execute("SELECT pg_wal_replay_pause()");
        primary.execute(Site.sale("plain", "earlier"));
        current = PostgresCopy.following(server, server.host(), server.port());
    }

    @AfterAll
    static void stop() {
        current.close();
        lagging.close();
        server.close();
    }

    private static TcpProxy balancer(boolean startsOnPrimary) {
        return TcpProxy.to(server.host(), startsOnPrimary ? server.port() : current.port());
    }

    @ParameterizedTest(name = "first connection to the primary: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("E24: on JDBC, a holder gets only a connection whose replica has its token")
    void checksEachJdbcConnection(boolean startsOnPrimary) throws SQLException {
        try (TcpProxy balancer = balancer(startsOnPrimary);
                JdbcShop shop = new JdbcShop()) {
            HikariDataSource reads = shop.pool(primary.onPort(balancer.port()));
            reads.setMaximumPoolSize(2);
            shop.start(
                    beans -> {
                        JdbcShop.primary(beans, () -> shop.pool(primary));
                        beans.registerBean("reads", DataSource.class, () -> reads);
                    },
                    LIMIT);
            DataSource reader = shop.context().getBean("reads", DataSource.class);
            Connection toCurrent = reader.getConnection();
            balancer.moveTo(server.host(), lagging.port());
            // HikariCP offers a thread the connection that it has closed last, and another thread the oldest one.
            try (Connection toLagging = reader.getConnection();
                    toCurrent) {
                assertThat(List.of(count(toCurrent), count(toLagging))).containsExactly(1L, 0L);
            }
            List<Long> seen = new ArrayList<>();

            assertThatThrownBy(() -> shop.sales().locked(Site.newSku(), () -> {
                        try (Connection first = reader.getConnection()) {
                            seen.add(count(first));
                            seen.add(new JdbcTemplate(reader).queryForObject(COUNT, Long.class));
                        } catch (SQLException e) {
                            throw new IllegalStateException(e);
                        }
                    }))
                    .hasStackTraceContaining("has not caught up");

            assertThat(seen).doesNotContain(0L);
        }
    }

    private static long count(Connection connection) throws SQLException {
        try (var statement = connection.createStatement();
                var rows = statement.executeQuery(COUNT)) {
            rows.next();
            return rows.getLong(1);
        }
    }

    /** This pool lends its connections in turns, so the one after a check is always the other one. */
    @ParameterizedTest(name = "first connection to the primary: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("E24: on R2DBC, a holder gets only a connection whose replica has its token")
    void checksEachR2dbcConnection(boolean startsOnPrimary) {
        try (TcpProxy balancer = balancer(startsOnPrimary);
                R2dbcShop shop = new R2dbcShop()) {
            ConnectionPool reads = new ConnectionPool(
                    ConnectionPoolConfiguration.builder(R2dbcShop.driver(primary.onPort(balancer.port())))
                            .initialSize(0)
                            .customizer(PoolBuilder::idleResourceReuseLruOrder)
                            .build());
            shop.start(
                    new R2dbcShop.Router(shop.pool(primary), Map.<String, ConnectionFactory>of("reads", reads)), LIMIT);
            Mono.usingWhen(
                            reads.create(),
                            first -> {
                                balancer.moveTo(server.host(), lagging.port());
                                return reads.create().flatMap(second -> Mono.from(second.close()));
                            },
                            io.r2dbc.spi.Connection::close)
                    .block(PATIENCE);
            Flux<Long> twoReads =
                    R2dbcShop.asTenant("reads", shop.number(COUNT)).repeat(1);
            assertThat(twoReads.collectList().block(PATIENCE)).containsExactlyInAnyOrder(1L, 0L);
            List<Long> seen = new ArrayList<>();

            assertThatThrownBy(() -> shop.sales()
                            .locked(Site.newSku(), twoReads.doOnNext(seen::add).then())
                            .block(PATIENCE))
                    .hasStackTraceContaining("has not caught up");

            assertThat(seen).doesNotContain(0L);
            reads.disposeLater().block(PATIENCE);
        }
    }
}
