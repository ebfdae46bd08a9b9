package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.mariadb.jdbc.MariaDbPoolDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The connections that the guard returns to a pool, with both drivers for MySQL and MariaDB. */
@Tag("full")
class MariaDbPoolsTest {
    @RegisterExtension
    static final MySqlExtension SERVER = new MySqlExtension();

    private static final String SESSION = "SELECT CONCAT_WS(' ', CONNECTION_ID(), @@sql_mode, @@lock_wait_timeout,"
            + " @@innodb_lock_wait_timeout, @@autocommit, @fencing_guard_check)";

    private static MySqlGuardDatabase shared;

    @BeforeAll
    static void create() {
        shared = MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl);
    }

    @Test
    void restoresTheSessionAfterItsDefinitions() throws SQLException {
        MySqlGuardDatabase database = shared.empty().owner();
        database.execute("CREATE TABLE stock (id INT PRIMARY KEY)");
        try (PoolOfOne pool = pool(database)) {
            JdbcFencingGuard guard = JdbcFencingGuard.create(pool.source());
            String before = pool.ask(SESSION);

            guard.createSchema();
            assertThat(pool.ask(SESSION)).isEqualTo(before);
            guard.enforce("stock", "'stock'");
            assertThat(pool.ask(SESSION)).isEqualTo(before);
            guard.lift("stock");
            assertThat(pool.ask(SESSION)).isEqualTo(before);
            assertThatThrownBy(() -> guard.enforce("missing", "'stock'")).isInstanceOf(FencingGuardException.class);
            assertThat(pool.ask(SESSION)).isEqualTo(before);
        }
    }

    @Test
    void restoresTheSessionAfterAProbeOfTheTriggersOfAnotherUser() throws SQLException {
        shared.execute("CREATE TABLE probed (id INT PRIMARY KEY, amount INT)");
        shared.execute("INSERT INTO probed VALUES (1, 0)");
        try (PoolOfOne owner = pool(shared.owner());
                PoolOfOne pool = pool(shared)) {
            JdbcFencingGuard.create(owner.source()).enforce("probed", "'probed'");
            JdbcFencingGuard guard = JdbcFencingGuard.create(pool.source());
            String before = pool.ask(SESSION);

            guard.verifySchema();
            assertThat(pool.ask(SESSION)).isEqualTo(before);
            guard.enforce("probed", "'probed'");
            assertThat(pool.ask(SESSION)).isEqualTo(before);
        }
    }

    /** MariaDB's driver logs each error of the server as a warning. MySQL has no other test for a transaction. */
    @Test
    void startsOnMariaDbWithoutTheProbeThatFails() throws SQLException {
        try (PoolOfOne pool = pool(shared.owner())) {
            JdbcFencingGuard guard = JdbcFencingGuard.create(pool.source());

            guard.createSchema();
            guard.verifySchema();

            try (Connection connection = pool.source().getConnection();
                    Statement statement = connection.createStatement();
                    ResultSet probes = statement.executeQuery("SHOW SESSION STATUS LIKE 'Com_release_savepoint'")) {
                assertThat(probes.next()).isTrue();
                assertThat(probes.getLong(2) == 0)
                        .isEqualTo(pool.ask("SELECT VERSION()").contains("MariaDB"));
            }
        }
    }

    @Test
    void replacesASessionWhoseAutoCommitATextHasTurnedOff() throws SQLException { // E5
        try (PoolOfOne pool =
                PoolOfOne.hikari(Driver.CONNECTOR_J.connections(shared, shared.host(), shared.port(), Map.of()))) {
            JdbcFencingGuard guard = JdbcFencingGuard.create(pool.source());
            guard.verifySchema();
            String session = pool.ask(shared.sessionId());
            try (Connection connection = pool.source().getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute("SET autocommit = 0");
            }

            guard.verifySchema();

            assertThat(pool.ask(shared.sessionId())).isNotEqualTo(session);
        }
    }

    @Test
    void evictsAConnectionFromThePoolInsideMariaDbsDriver() throws SQLException {
        try (MariaDbPoolDataSource pool =
                new MariaDbPoolDataSource(shared.user().jdbcUrl() + "&maxPoolSize=1&poolValidMinDelay=3600000")) {
            String severed;
            try (Connection connection = pool.getConnection()) {
                severed = PoolOfOne.ask(connection, shared.sessionId());
                JdbcConnections.evict(pool, connection, JdbcConnections.unwrapPhysical(connection));
            }

            try (Connection next = pool.getConnection()) {
                assertThat(PoolOfOne.ask(next, shared.sessionId())).isNotEqualTo(severed);
            }
        }
    }

    @Test
    void refusesADriverThatReplaysTransactions() throws SQLException { // A12
        try (PoolOfOne pool =
                PoolOfOne.unknown(new DriverManagerDataSource(shared.user().jdbcUrl() + "&transactionReplay=true"))) {
            assertThatThrownBy(() -> JdbcFencingGuard.create(pool.source()).verifySchema())
                    .hasMessageContaining("transactionReplay must be false");
        }
    }

    private static PoolOfOne pool(MySqlGuardDatabase database) throws SQLException {
        return PoolOfOne.unknown(
                Driver.MARIADB.connections(database, database.host(), database.port(), Map.of("sql_mode", "ANSI")));
    }
}
