package io.reactivelock.fencing.jdbc;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** Habits of single drivers that a fenced connection must keep. Each program runs on the bare driver first. (E23) */
@Tag("full")
class BareDriverTest {
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);
    private final LockRequest request = LockRequest.of("item").leaseTime(Duration.ofHours(1));

    private interface Program {
        Object run(Connection connection) throws SQLException;
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    private static DataSource fenced(DataSource bare) throws SQLException {
        JdbcFencingGuard guard =
                JdbcFencingGuard.create(bare, FencingGuardOptions.defaults().replyTimeout(PATIENCE));
        guard.createSchema();
        return guard.dataSource();
    }

    private static Object run(DataSource source, Program program) throws SQLException {
        try (Connection connection = source.getConnection()) {
            return program.run(connection);
        }
    }

    /** Returns the outcome that a valid holder shares with the bare driver. */
    private Object shared(DataSource bare, Program program) throws SQLException {
        DataSource fenced = fenced(bare);
        Object expected = run(bare, program);
        Object ofHolder = blocking.withLock(request, lease -> run(fenced, program));
        assertThat(ofHolder).isEqualTo(expected);
        return expected;
    }

    @Nested
    class OnPostgres {
        private final PostgresServer server = PostgresServer.shared();
        private final String schema = "bare_" + UUID.randomUUID().toString().replace("-", "");
        private final DataSource bare = new DriverManagerDataSource(
                "jdbc:postgresql://%s:%d/%s?currentSchema=%s"
                        .formatted(server.host(), server.port(), server.database(), schema),
                server.username(),
                server.password());
        private final JdbcTemplate other = new JdbcTemplate(bare);

        OnPostgres() {
            other.execute("CREATE SCHEMA " + schema);
        }

        /** HikariCP would evict a connection through which the server's refusal of the old plan has passed. */
        @Test
        void preparesAnInsertAgainAfterAMigration() throws SQLException {
            try (HikariDataSource pool = Driver.pool(bare, 1, true)) {
                assertThat(shared(pool, connection -> {
                            other.execute("DROP TABLE IF EXISTS sale; CREATE TABLE sale (id int)");
                            for (int id = 0; id < 10; id++) {
                                if (id == 8) { // the driver has prepared the statement on the server by now
                                    other.execute("ALTER TABLE sale ADD note text");
                                }
                                try (PreparedStatement insert = connection.prepareStatement(
                                        "INSERT INTO sale (id) VALUES (?)", Statement.RETURN_GENERATED_KEYS)) {
                                    insert.setInt(1, id);
                                    insert.executeUpdate();
                                }
                            }
                            return other.queryForObject("SELECT count(*) FROM sale", Long.class);
                        }))
                        .isEqualTo(10L);
            }
        }

        @Test
        void aHoldersCloseRollsBackTheTransactionThatATextBeganBeforeTheLock() throws SQLException {
            other.execute("CREATE TABLE sale (id int)");
            try (HikariDataSource pool = Driver.pool(bare, 1, true)) {
                Connection connection = fenced(pool).getConnection();
                connection.createStatement().execute("BEGIN; INSERT INTO sale VALUES (1)");

                blocking.runWithLock(request, lease -> connection.close());

                new JdbcTemplate(pool).execute("COMMIT");
            }
            assertThat(other.queryForObject("SELECT count(*) FROM sale", Long.class))
                    .isZero();
        }

        @Test
        void aCloseFromAnotherThreadEndsTheQueryOfCodeWithoutALock() throws SQLException {
            assertThat(run(bare, this::closeDuringQuery)).isEqualTo("failed");
            assertThat(run(fenced(bare), this::closeDuringQuery)).isEqualTo("failed");
        }

        @Test
        void aCloseFromAnotherThreadEndsTheQueryOfAHolder() throws SQLException {
            try (HikariDataSource pool = Driver.pool(bare, 1, true)) {
                assertThat(shared(pool, this::closeDuringQuery)).isEqualTo("failed");
            }
        }

        /** The query waits for a lock that is freed only after the close has returned. */
        private Object closeDuringQuery(Connection connection) throws SQLException {
            String query = "SELECT pg_advisory_xact_lock(" + UUID.randomUUID().getLeastSignificantBits() / 2 + ")";
            try (Connection blocker = bare.getConnection()) {
                blocker.setAutoCommit(false);
                blocker.createStatement().execute(query);
                CompletableFuture<String> outcome = CompletableFuture.supplyAsync(() -> {
                    try {
                        connection.createStatement().execute(query);
                        return "answered";
                    } catch (SQLException e) {
                        return "failed";
                    }
                });
                String waiters = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory' AND query = ?";
                Flux.interval(Duration.ofMillis(10), Schedulers.boundedElastic())
                        .onBackpressureDrop()
                        .filter(tick -> other.queryForObject(waiters, Long.class, query) > 0)
                        .blockFirst(PATIENCE);

                connection.close();

                return outcome.join();
            }
        }
    }

    @Nested
    class OnMariaDb {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        private DataSource source(String driver) {
            MySqlDatabase database = SERVER.server().newDatabase();
            database.execute("CREATE TABLE sale (id int PRIMARY KEY)", "INSERT INTO sale VALUES (1), (2), (3)");
            return new DriverManagerDataSource(
                    "jdbc:%s://%s:%d/%s?useSSL=false&allowMultiQueries=true"
                            .formatted(driver, database.host(), database.port(), database.name()),
                    database.username(),
                    database.password());
        }

        @ParameterizedTest
        @CsvSource({"mariadb, true", "mariadb, false", "mysql, true", "mysql, false"})
        void handsOutAndClearsTheWarningsOfAWrite(String driver, boolean asksConnectionFirst) throws SQLException {
            Object answers = shared(source(driver), connection -> {
                List<Boolean> found = new ArrayList<>();
                try (Statement insert = connection.createStatement()) {
                    insert.execute("INSERT IGNORE INTO sale VALUES (1)");
                    found.add(asksConnectionFirst && connection.getWarnings() != null);
                    found.add(insert.getWarnings() != null);
                    found.add(connection.getWarnings() != null);
                    insert.execute("INSERT IGNORE INTO sale VALUES (1)");
                    insert.clearWarnings();
                    found.add(insert.getWarnings() != null);
                }
                return found;
            });

            assertThat(answers.toString()).contains("true");
        }

        @Test
        void commitsNothingWhenATextTurnsOnTheAutoCommitThatIsOn() throws SQLException {
            DataSource bare = source("mariadb");

            shared(bare, connection -> {
                try (Statement statement = connection.createStatement()) {
                    for (String text : List.of("BEGIN", "DELETE FROM sale", "SET autocommit = 1", "ROLLBACK")) {
                        statement.execute(text);
                    }
                }
                return connection.getAutoCommit();
            });

            assertThat(new JdbcTemplate(bare).queryForObject("SELECT count(*) FROM sale", Long.class))
                    .isEqualTo(3);
        }

        @ParameterizedTest
        @ValueSource(strings = {"COMMIT AND CHAIN", "DO 1; BEGIN; DELETE FROM sale", "CALL opens()"})
        void refusesATransactionThatATextBeganBeforeTheLock(String text) throws SQLException {
            DataSource bare = source("mariadb");
            new JdbcTemplate(bare).execute("CREATE PROCEDURE opens() START TRANSACTION");
            try (Connection connection = fenced(bare).getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute(text);

                blocking.runWithLock(request, lease -> {
                    assertThatThrownBy(() -> statement.execute("DELETE FROM sale"))
                            .hasMessageContaining("began before the lock");
                    statement.execute("ROLLBACK");
                    assertThat(statement.executeUpdate("DELETE FROM sale")).isEqualTo(3);
                });
            }
        }

        @Test
        void acceptsAConnectionWhoseProcedureHasLeftNoTransaction() throws SQLException {
            DataSource bare = source("mysql");
            new JdbcTemplate(bare).execute("CREATE PROCEDURE rests() DO 1");
            try (Connection connection = fenced(bare).getConnection();
                    Statement statement = connection.createStatement()) {
                statement.execute("CALL rests()");
                connection.setAutoCommit(false);

                int rows = blocking.withLock(request, lease -> statement.executeUpdate("DELETE FROM sale"));

                assertThat(rows).isEqualTo(3);
            }
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "SET @least = abs(-1); SELECT id FROM sale WHERE id >= @least",
                    "SELECT abs(id) FROM sale; SELECT id FROM sale; DO 1; SELECT 2"
                })
        void readsSeveralResultsWithAFetchSize(String text) throws SQLException {
            Object rows = shared(source("mariadb"), connection -> {
                StringBuilder all = new StringBuilder();
                try (Statement statement = connection.createStatement()) {
                    statement.setFetchSize(1);
                    for (boolean hasRows = statement.execute(text);
                            hasRows || statement.getUpdateCount() >= 0;
                            hasRows = statement.getMoreResults()) {
                        ResultSet result = statement.getResultSet();
                        while (hasRows && result.next()) {
                            all.append(result.getInt(1));
                        }
                        all.append(';');
                    }
                }
                return all.toString();
            });

            assertThat(rows.toString()).contains("123;");
        }
    }
}
