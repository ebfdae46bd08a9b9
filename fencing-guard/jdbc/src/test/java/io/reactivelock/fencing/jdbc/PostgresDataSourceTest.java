package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.ProxyHints;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpProxy;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.HibernateException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.util.retry.Retry;

@Tag("delayed")
class PostgresDataSourceTest extends DataSourceContract {
    @RegisterExtension
    static final PostgresExtension SERVER = new PostgresExtension();

    private static Database shared;

    PostgresDataSourceTest() {
        super(shared, Driver.POSTGRESQL);
    }

    @BeforeAll
    static void create() {
        shared = Database.create(SERVER.server());
    }

    private String schema() {
        return ((Database) database).schema();
    }

    @Test
    void fencesAQueryThatWritesThroughAFunction() { // W3
        database.execute("CREATE FUNCTION sell() RETURNS void LANGUAGE sql AS $$" + Writer.sql(resource) + "$$");

        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    new JdbcTemplate(fenced).execute("SELECT sell()");
                    overtake(lease);
                    new JdbcTemplate(fenced).execute("SELECT sell()");
                }))
                .isInstanceOf(StaleTokenException.class);
        assertThat(amount()).isOne();
    }

    /** Hibernate wraps each failure of a table generator in this way. */
    @Test
    void findsTheRefusalOfAQueryInsideAnErrorOfHibernate() {
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    overtake(lease);
                    try (Connection connection = fenced.getConnection()) {
                        PoolOfOne.ask(connection, "SELECT 1");
                    } catch (StaleTokenException e) {
                        throw new HibernateException("Error performing isolated work", e);
                    }
                }))
                .isInstanceOf(StaleTokenException.class);
    }

    @Test
    void runsMaintenanceThatNoTransactionMayContain() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    new JdbcTemplate(fenced).execute("VACUUM log");
                    overtake(lease);
                    new JdbcTemplate(fenced).execute("VACUUM log");
                }))
                .isInstanceOf(StaleTokenException.class);
    }

    /** An entry alone would pass in a read-only session, and the other role has no right to the fences. */
    @ParameterizedTest
    @ValueSource(strings = {"SET default_transaction_read_only = on", "SET ROLE pg_monitor"})
    void checksMaintenanceWhateverTheSessionHasSet(String setting) throws SQLException { // W3
        database.execute("GRANT USAGE ON SCHEMA " + schema() + " TO pg_monitor");

        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute(setting);
                statement.execute("VACUUM pg_catalog.pg_am");
                overtake(lease);

                assertThatThrownBy(() -> statement.execute("VACUUM pg_catalog.pg_am"))
                        .hasCauseInstanceOf(StaleTokenException.class);
            }
        });
    }

    /** The earlier holder is in the middle of a COPY, where the server's idle timeout does not run. */
    @Test
    @Tag("full")
    void endsAnEarlierHolderThatHasStoppedInARequest() throws SQLException { // E13
        guard.advance(resource, Database.token(1)).block(PATIENCE);
        JdbcFencingGuard hasty = JdbcFencingGuard.create(
                pool, FencingGuardOptions.defaults().replyTimeout(PATIENCE).lockTimeout(Duration.ofMillis(200)));
        Lease lease = locks.acquire(request).block(PATIENCE);
        try (Connection earlier = Driver.POSTGRESQL
                        .connections(database, database.host(), database.port(), Map.of())
                        .getConnection();
                Statement statement = earlier.createStatement()) {
            earlier.setAutoCommit(false);
            statement.execute("SELECT FROM fencing_guard WHERE resource = '" + resource + "' FOR UPDATE");
            earlier.unwrap(PGConnection.class).getCopyAPI().copyIn("COPY log (resource) FROM STDIN");

            hasty.advance(resource, lease.token())
                    .retryWhen(Retry.indefinitely().filter(FencingGuardException.class::isInstance))
                    .contextWrite(lease::putInto)
                    .block(PATIENCE);
        }

        assertThat(database.highest(resource)).isEqualTo(lease.token().value());
    }

    @Test
    void preparesItsCallsAndGoesOnAfterTheSessionHasLostThem() {
        use(database.host(), database.port(), 1, true);
        Runnable sale =
                () -> blocking.runWithLock(request, lease -> new JdbcTemplate(fenced).execute(Writer.sql(resource)));
        for (int i = 0; i < 6; i++) {
            sale.run(); // the driver prepares a statement at its fifth use
        }
        JdbcTemplate session = new JdbcTemplate(pool);
        List<String> prepared = session.queryForList(
                "SELECT name FROM pg_prepared_statements WHERE statement ~ 'fencing_guard_(advance|enter)'",
                String.class);
        assertThat(prepared).describedAs("the advance and the entry").hasSize(2);

        prepared.forEach(name -> session.execute("DEALLOCATE \"" + name + "\""));
        sale.run();

        assertThat(amount()).isEqualTo(7);
    }

    /** The session waits for a lock, so the detector sees it at work, and only the reply timeout can end the wait. */
    @Test
    void freesTheCallersThreadAtTheReplyTimeout() throws SQLException { // G13
        guard.advance(resource, Database.token(1)).block(PATIENCE);
        DataSource hasty = JdbcFencingGuard.create(
                        pool,
                        FencingGuardOptions.defaults()
                                .lockTimeout(Duration.ofMillis(100))
                                .replyTimeout(Duration.ofMillis(500)))
                .dataSource();
        try (Connection earlier = pool.getConnection();
                Statement blocker = earlier.createStatement();
                Connection connection = hasty.getConnection();
                Statement setting = connection.createStatement()) {
            earlier.setAutoCommit(false);
            blocker.execute("SELECT FROM fencing_guard WHERE resource = '" + resource + "' FOR UPDATE");
            setting.execute("SELECT set_config('lock_timeout', '1h', false)");

            assertThatThrownBy(() -> blocking.runWithLock(request, lease -> add(connection)))
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContaining("no reply within");
        }

        assertThat(amount()).isZero();
    }

    @Test
    void letsTheServerProbeTheHostOfAHolder() { // G13
        String write = Writer.sql(resource) + " RETURNING current_setting('tcp_keepalives_idle')";

        String idle = blocking.withLock(request, lease -> new JdbcTemplate(fenced).queryForObject(write, String.class));

        assertThat(Integer.parseInt(idle)).isLessThanOrEqualTo(30);
    }

    @Test
    @Tag("nightly")
    @Tag("undelayed") // its silence limit is shorter than a delayed login
    @ExtendWith(PgBouncerExtension.class)
    void tellsASlowStatementFromADeadConnectionBehindAPooler() throws SQLException { // G13
        try (PgBouncer bouncer = PgBouncer.start(SERVER.server(), schema(), "transaction");
                TcpProxy proxy = TcpProxy.to("127.0.0.1", bouncer.port())) {
            DataSource pooled = JdbcFencingGuard.create(
                            new DriverManagerDataSource(
                                    "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/"
                                            + SERVER.server().database() + "?prepareThreshold=0",
                                    SERVER.server().username(),
                                    SERVER.server().password()),
                            FencingGuardOptions.defaults().silenceLimit(Duration.ofSeconds(15)))
                    .dataSource();

            blocking.runWithLock(request, lease -> {
                try (Connection connection = pooled.getConnection();
                        Statement statement = connection.createStatement()) {
                    connection.setAutoCommit(false);
                    statement.execute(database.sleep(19));
                    proxy.connections().forEach(TcpFaults::swallowRequests);

                    assertThatThrownBy(() -> add(connection))
                            .isInstanceOfSatisfying(
                                    SQLException.class,
                                    e -> assertThat(e.getSQLState()).startsWith("08"));
                }
            });
        }
    }

    @Test
    @Tag("full")
    @ExtendWith(PgBouncerExtension.class)
    void behindAPoolerOnlyAProcedureThatCommitsIsRefused() { // E23
        String call = committingProcedure(sleepInProcedure(0));
        try (PgBouncer bouncer = PgBouncer.start(SERVER.server(), schema(), "transaction")) {
            JdbcTemplate pooled = new JdbcTemplate(JdbcFencingGuard.create(new DriverManagerDataSource(
                            "jdbc:postgresql://127.0.0.1:" + bouncer.port() + "/"
                                    + SERVER.server().database() + "?prepareThreshold=0",
                            SERVER.server().username(),
                            SERVER.server().password()))
                    .dataSource());

            blocking.runWithLock(request, lease -> pooled.execute("DO $$BEGIN " + Writer.sql(resource) + "; END$$"));
            assertThatThrownBy(() -> blocking.runWithLock(request, lease -> pooled.execute(call)))
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContaining("HeldLock.unfenced");
        }

        assertThat(amount()).isOne();
    }

    @Test
    @Tag("full")
    @ExtendWith(PgBouncerExtension.class)
    void preparesNothingBehindAPooler() {
        try (PgBouncer bouncer = PgBouncer.start(SERVER.server(), schema(), "transaction");
                HikariDataSource one = Driver.pool(
                        new DriverManagerDataSource(
                                "jdbc:postgresql://127.0.0.1:" + bouncer.port() + "/"
                                        + SERVER.server().database(),
                                SERVER.server().username(),
                                SERVER.server().password()),
                        1,
                        true)) {
            JdbcTemplate pooled = new JdbcTemplate(JdbcFencingGuard.create(one).dataSource());
            String sale = Writer.sql(resource)
                    + " RETURNING (SELECT count(*) FROM pg_prepared_statements WHERE statement ~ 'fencing_guard')";

            for (int i = 0; i < 7; i++) {
                Long prepared = blocking.withLock(request, lease -> pooled.queryForObject(sale, Long.class));
                assertThat(prepared).isZero();
            }
        }
    }

    @Test
    void refusesAWriteBehindACommitInOneText() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection();
                            Statement statement = connection.createStatement()) {
                        connection.setAutoCommit(false);
                        statement.execute("COMMIT; " + Writer.sql(resource));
                    }
                }))
                .hasMessageContaining("must not follow the end");

        assertThat(amount()).isZero();
    }

    @Test
    void checksACopyThatBeginsTheTransactionItself() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        CopyManager copy = connection.unwrap(PGConnection.class).getCopyAPI();
                        copy.copyIn("COPY log (resource) FROM STDIN", new StringReader(resource));
                        connection.commit();
                        copy.copyIn("COPY log (resource) FROM STDIN", new StringReader(resource));
                        overtake(lease);
                        connection.commit();
                    }
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'"))
                .isOne();
    }

    @Test
    void nativeImageHintsListEveryProxy() throws IOException {
        List<Object> proxies = blocking.withLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                return List.of(
                        connection,
                        connection.createStatement(),
                        connection.prepareStatement("SELECT 1"),
                        connection.prepareCall("SELECT 1"),
                        connection.getMetaData(),
                        connection.getMetaData().getTableTypes());
            } catch (SQLException e) {
                throw new AssertionError(e);
            }
        });

        ProxyHints.assertNamed("fencing-guard-jdbc", proxies);
    }

    @Test
    void bindsALargeObjectBeforeTheFirstStatement() throws SQLException {
        database.execute("CREATE TABLE picture (content oid)");
        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                PreparedStatement insert = connection.prepareStatement("INSERT INTO picture VALUES (?)");
                insert.setBlob(1, new ByteArrayInputStream(new byte[3]));
                insert.execute();
                connection.commit();
            }
        });

        assertThat(database.number("SELECT length(lo_get(content))::bigint FROM picture"))
                .isEqualTo(3);
    }
}
