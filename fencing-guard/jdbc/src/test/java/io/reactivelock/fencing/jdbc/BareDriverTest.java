package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresServer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Blob;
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

/** Habits of single drivers that a fenced connection must keep. Each program runs on the bare driver first. (E23) */
@Tag("full")
class BareDriverTest {
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);
    private final LockRequest request = LockRequest.of("item").leaseTime(Duration.ofHours(1));

    private interface Program {
        Object run(Connection connection) throws SQLException;
    }

    private interface Use {
        void accept(Statement statement) throws SQLException;
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    private static DataSource fenced(DataSource bare) throws SQLException {
        return guard(bare).dataSource();
    }

    private static JdbcFencingGuard guard(DataSource bare) throws SQLException {
        JdbcFencingGuard guard =
                JdbcFencingGuard.create(bare, FencingGuardOptions.defaults().replyTimeout(PATIENCE));
        guard.createSchema();
        return guard;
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

        /** Tomcat's pool lends a connection in the mode of its last borrower. */
        @Test
        void aRefusedSwitchToAutoCommitSparesTheNextBorrower() throws SQLException {
            other.execute("CREATE TABLE sale (id int)");
            var pool = new org.apache.tomcat.jdbc.pool.DataSource();
            pool.setDataSource(bare);
            pool.setInitialSize(0);
            pool.setMinIdle(0);
            pool.setMaxIdle(1);
            pool.setMaxActive(1);
            pool.setMaxWait((int) PATIENCE.toMillis());
            try {
                DataSource fenced = fenced(pool);
                JdbcFencingGuard rival = guard(bare);
                blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        connection.createStatement().execute("SET LOCAL lock_timeout = 0");
                        FencingToken later = new FencingToken(lease.token().value() + 1, new Holder(7, 7));
                        rival.advance(lease.name(), later).block(PATIENCE);

                        assertThatThrownBy(() -> connection.setAutoCommit(true))
                                .hasCauseInstanceOf(StaleTokenException.class);
                    }
                });

                new JdbcTemplate(pool).execute("INSERT INTO sale VALUES (1)");
            } finally {
                pool.close();
            }

            assertThat(other.queryForObject("SELECT count(*) FROM sale", Long.class))
                    .isEqualTo(1);
        }

        @Test
        void aStaleHoldersCleanupSparesTheNextBorrower() throws SQLException {
            assertSparesTheNextBorrower(
                    "SELECT current_schema()",
                    statement -> statement.getConnection().setSchema("pg_catalog"),
                    statement -> statement.getConnection().setSchema(schema));
            assertSparesTheNextBorrower(
                    "SHOW lock_timeout",
                    statement -> statement.execute("SET lock_timeout = 12345"),
                    statement -> statement.execute("RESET lock_timeout"));
            assertSparesTheNextBorrower(
                    "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()",
                    statement -> statement.execute("SELECT pg_advisory_lock(pg_backend_pid())"),
                    statement -> statement.execute("SELECT pg_advisory_unlock(pg_backend_pid())"));
            assertSparesTheNextBorrower(
                    "SELECT count(to_regclass('pg_temp.basket'))",
                    statement -> statement.execute("CREATE TEMPORARY TABLE basket (id int)"),
                    statement -> statement.execute("DROP TABLE basket"));
        }

        private void assertSparesTheNextBorrower(String question, Use change, Use cleanup) throws SQLException {
            try (PoolOfOne pool = PoolOfOne.hikari(bare)) {
                DataSource fenced = fenced(pool.source());
                String before = pool.ask(question);

                assertThatThrownBy(() -> blocking.withoutInterruptOnLoss().runWithLock(request, lease -> {
                            try (Connection connection = fenced.getConnection();
                                    Statement statement = connection.createStatement()) {
                                change.accept(statement);
                                lease.holdAtMostFor(Duration.ZERO);
                                lease.lost().block(PATIENCE);
                                cleanup.accept(statement);
                            }
                        }))
                        .isInstanceOf(LeaseLostException.class);

                assertThat(pool.ask(question)).isEqualTo(before);
            }
        }

        @Test
        void aResultOfTheMetadataLeadsBackToItsConnection() throws SQLException {
            Object isSame = shared(bare, connection -> {
                try (Statement statement = connection.getMetaData().getSchemas().getStatement()) {
                    return statement.getConnection().equals(connection);
                }
            });

            assertThat(isSame).isEqualTo(true);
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
                waitUntil(() -> other.queryForObject(waiters, Long.class, query) > 0);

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
            return source(driver, "");
        }

        private DataSource source(String driver, String options) {
            MySqlDatabase database = SERVER.server().newDatabase();
            database.execute("CREATE TABLE sale (id int PRIMARY KEY)", "INSERT INTO sale VALUES (1), (2), (3)");
            return new DriverManagerDataSource(
                    "jdbc:%s://%s:%d/%s?sslMode=DISABLED&allowMultiQueries=true%s"
                            .formatted(driver, database.host(), database.port(), database.name(), options),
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

        @ParameterizedTest
        @CsvSource({"SELECT id FROM sale, -2147483648", "SELECT id FROM sale, 0", "SELECT abs(id) FROM sale, 0"})
        void aStatementEndsItsOwnStreamWhenItRunsAgain(String query, int nextFetchSize) throws SQLException {
            Object rows = shared(source("mysql"), connection -> {
                try (Statement statement = connection.createStatement()) {
                    statement.closeOnCompletion();
                    statement.setFetchSize(Integer.MIN_VALUE);
                    statement.executeQuery(query).next();
                    statement.setFetchSize(nextFetchSize);
                    return statement.executeUpdate("UPDATE sale SET id = id + 10");
                }
            });

            assertThat(rows).isEqualTo(3);
        }

        @Test
        void keepsAFetchSizeAboveTheLimitOfRows() throws SQLException {
            Object seen = shared(likeConnectorJ8(DataSource.class, source("mysql")), connection -> {
                try (Statement statement = connection.createStatement()) {
                    statement.setFetchSize(100);
                    statement.setMaxRows(2);
                    int rows = statement.executeUpdate("UPDATE sale SET id = id + 10");
                    return List.of(rows, statement.getFetchSize(), statement.getMaxRows());
                }
            });

            assertThat(seen).isEqualTo(List.of(3, 100, 2));
        }

        /** Adds the rule that a fetch size must not exceed the limit of rows, which the newest driver has dropped. */
        private static <T> T likeConnectorJ8(Class<T> type, Object target) {
            InvocationHandler handler = (self, method, arguments) -> {
                if (method.getName().equals("setFetchSize")
                        && target instanceof Statement statement
                        && statement.getMaxRows() > 0
                        && (int) arguments[0] > statement.getMaxRows()) {
                    throw new SQLException("Illegal value for setFetchSize().");
                }
                try {
                    Object value = method.invoke(target, arguments);
                    Class<?> next = method.getReturnType();
                    return next == Connection.class || next == Statement.class ? likeConnectorJ8(next, value) : value;
                } catch (InvocationTargetException e) {
                    throw e.getTargetException();
                }
            };
            return type.cast(
                    Proxy.newProxyInstance(BareDriverTest.class.getClassLoader(), new Class<?>[] {type}, handler));
        }

        @Test
        void refusesAStaleWriteThatEndsTheStreamOfItsStatement() throws SQLException {
            assertStale(
                    statement -> {
                        statement.setFetchSize(Integer.MIN_VALUE);
                        statement.executeQuery("SELECT id FROM sale").next();
                    },
                    statement -> statement.executeUpdate("DELETE FROM sale"));
        }

        @Test
        void refusesAStaleBatchThatTheDriverHasKeptAfterAFailure() throws SQLException {
            assertStale(
                    statement -> {
                        statement.execute("SELECT 1");
                        statement.addBatch("DELETE FROM sale");
                        statement.getConnection().setReadOnly(true);
                        assertThatThrownBy(statement::executeBatch).hasMessageContaining("Connection is read-only");
                        statement.getConnection().setReadOnly(false);
                    },
                    Statement::executeBatch);
        }

        @Test
        void fencesTheWritesOfAnEmulatedLocator() throws SQLException {
            DataSource bare = source("mysql", "&emulateLocators=true");
            JdbcTemplate other = new JdbcTemplate(bare);
            other.execute("ALTER TABLE sale ADD receipt blob; UPDATE sale SET receipt = 'abc'");
            List<Blob> receipts = new ArrayList<>();

            assertStale(
                    bare,
                    statement -> {
                        ResultSet row = statement.executeQuery("SELECT id, 'receipt' AS data FROM sale WHERE id = 1");
                        row.next();
                        receipts.add(row.getBlob(2));
                        receipts.get(0).setBytes(1, new byte[] {'x'});
                    },
                    statement -> receipts.get(0).truncate(1));

            assertThat(other.queryForObject("SELECT CAST(receipt AS CHAR) FROM sale WHERE id = 1", String.class))
                    .isEqualTo("xbc");
        }

        private void assertStale(Use whileValid, Use whileStale) throws SQLException {
            assertStale(source("mysql"), whileValid, whileStale);
        }

        /** Lets a later holder advance between two uses of one statement of Connector/J. */
        private void assertStale(DataSource bare, Use whileValid, Use whileStale) throws SQLException {
            JdbcFencingGuard guard = guard(bare);

            blocking.runWithLock(request, lease -> {
                try (Connection connection = guard.dataSource().getConnection();
                        Statement statement = connection.createStatement()) {
                    whileValid.accept(statement);
                    FencingToken later = new FencingToken(lease.token().value() + 1, new Holder(7, 7));
                    guard.advance(lease.name(), later).block(PATIENCE);

                    assertThatThrownBy(() -> whileStale.accept(statement))
                            .hasCauseInstanceOf(StaleTokenException.class);
                }
            });

            assertThat(new JdbcTemplate(bare).queryForObject("SELECT count(*) FROM sale", Long.class))
                    .isEqualTo(3);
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
