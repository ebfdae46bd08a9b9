package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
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

    @Test
    void evictsAConnectionFromThePoolInsideMariaDbsDriver() throws SQLException {
        try (MariaDbPoolDataSource pool =
                new MariaDbPoolDataSource(shared.user().jdbcUrl() + "&maxPoolSize=1&poolValidMinDelay=3600000")) {
            String severed;
            try (Connection connection = pool.getConnection()) {
                severed = PoolOfOne.ask(connection, shared.sessionId());
                JdbcConnections.evict(pool, connection, JdbcConnections.ofDriver(connection));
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
