package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.ChangesJvm;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Without auto-commit, HikariCP lends a connection inside the transaction of its own statements. (E5) */
@Tag("nightly")
@ChangesJvm("replaces the loggers")
class PoolSetUpTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final Database database = Database.shared();
    private final String resource = UUID.randomUUID().toString();
    private final String insert = "INSERT INTO log (resource) VALUES ('" + resource + "') RETURNING resource";
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final HikariDataSource pool = new HikariDataSource();
    private final JdbcFencingGuard guard = JdbcFencingGuard.create(pool);

    PoolSetUpTest() {
        pool.setDataSource(Driver.POSTGRESQL.connections(database, database.host(), database.port(), Map.of()));
        pool.setAutoCommit(false);
        pool.setMaximumPoolSize(1);
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        pool.close();
    }

    @Test
    void letsAHolderWriteWithTheSettingsOfThePool() throws SQLException {
        pool.setConnectionInitSql("SET application_name = 'till'");

        writeUnderLock();

        assertThat(rows()).isOne();
        assertThat(setting()).isEqualTo("till");
    }

    @Test
    void keepsTheSettingsOfThePoolThroughACallOfTheGuard() throws SQLException {
        pool.setConnectionInitSql("SET application_name = 'till'");

        guard.verifySchema();

        assertThat(setting()).isEqualTo("till");
    }

    @Test
    void commitsNoTransactionThatHasWritten() {
        pool.setConnectionInitSql(insert);

        assertThatThrownBy(this::writeUnderLock).hasMessageContaining("the transaction began before the lock");

        assertThat(log.getErrContent()).containsOnlyOnce("init SQL has written without a commit");
        assertThat(rows()).isZero();
    }

    @Test
    void rollsTheSetUpBackIfTheServerCannotShowWrites() throws SQLException {
        try (PostgresServer server = PostgresServer.start(Map.of())) {
            Database other = Database.create(server);
            other.execute("ALTER FUNCTION pg_catalog.txid_current_if_assigned RENAME TO hidden");
            pool.setDataSource(Driver.POSTGRESQL.connections(other, other.host(), other.port(), Map.of()));
            pool.setConnectionInitSql(insert);

            writeUnderLock();

            assertThat(other.number("SELECT count(*) FROM log"))
                    .as("only the holder's row")
                    .isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void warnsOfAWrappedPoolUnlessItIsolatesItsStatements(boolean isolates) {
        pool.setConnectionInitSql("SET application_name = 'till'");
        pool.setIsolateInternalQueries(isolates);
        JdbcFencingGuard.create(new DelegatingDataSource(pool)).verifySchema();

        assertThat(log.getErrContent().contains("leaves its own statements uncommitted"))
                .isEqualTo(!isolates);
    }

    private void writeUnderLock() throws SQLException {
        BlockingLockClient.create(locks).runWithLock(LockRequest.of(resource).leaseTime(Duration.ofHours(1)), lease -> {
            try (Connection connection = guard.dataSource().getConnection()) {
                assertThat(PoolOfOne.ask(connection, insert)).isEqualTo(resource);
                connection.commit();
            }
        });
    }

    private long rows() {
        return database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'");
    }

    private String setting() throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return PoolOfOne.ask(connection, "SHOW application_name");
        }
    }
}
