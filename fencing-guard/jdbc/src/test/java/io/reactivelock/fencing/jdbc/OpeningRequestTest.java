package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.fence.Advances;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.jdbc.PgConnection;
import org.springframework.jdbc.core.JdbcTemplate;

/** What a transaction on PostgreSQL saves by beginning with its advance and its check, and when it must not. */
class OpeningRequestTest {
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE)
            .idleInTransactionTimeout(PATIENCE);
    private static final LockRequest REQUEST = LockRequest.of("a").leaseTime(Duration.ofHours(1));
    private static final String WRITE = "INSERT INTO log (resource) VALUES ('a')";

    private final Database database = Database.create(PostgresServer.shared());
    private final HikariDataSource pool = Driver.pool(connections(database), 1, true);
    private final JdbcFencingGuard guard = JdbcFencingGuard.create(pool, PATIENT);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);

    private static DataSource connections(Database database) {
        return Driver.POSTGRESQL.connections(
                database, database.host(), database.port(), Map.of("synchronous_commit", "on"));
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        pool.close();
        database.execute("DROP SCHEMA " + database.schema() + " CASCADE");
    }

    /** Records each commit that has changed a fence or the log, and whether it waits for the disk. */
    private void recordCommits() {
        database.execute("CREATE TABLE commits (id serial, tx xid8 UNIQUE, entry text)");
        database.execute("CREATE FUNCTION record_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO "
                + database.schema() + ".commits (tx, entry) VALUES (pg_current_xact_id(), TG_ARGV[0] || ' '"
                + " || current_setting('synchronous_commit')) ON CONFLICT DO NOTHING; RETURN NULL; END $$");
        Map.of("fencing_guard", "advance", "log", "write")
                .forEach((table, entry) ->
                        database.execute("CREATE CONSTRAINT TRIGGER record_commit AFTER INSERT OR UPDATE ON " + table
                                + " INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION record_commit('" + entry + "')"));
    }

    private String commits() {
        return String.join(
                ", ", new JdbcTemplate(pool).queryForList("SELECT entry FROM commits ORDER BY id", String.class));
    }

    private void writeInTransaction() throws SQLException {
        try (Connection connection = guard.dataSource().getConnection()) {
            connection.setAutoCommit(false);
            FenceTable.run(connection, WRITE);
            connection.commit();
        }
    }

    @Test
    void aLockedTransactionHasOneFlushForANewAndForAKnownName() throws SQLException { // E2
        recordCommits();

        blocking.runWithLock(REQUEST, lease -> writeInTransaction());
        blocking.runWithLock(REQUEST, lease -> writeInTransaction());

        assertThat(commits()).isEqualTo("advance off, write on, advance off, write on");
    }

    @Test
    void severalLocksAdvanceInOneCommitAndOnlyOnce() throws SQLException { // E2
        recordCommits();

        blocking.runWithLock(
                REQUEST,
                outer -> blocking.runWithLock(REQUEST.name("b"), inner -> {
                    writeInTransaction();
                    writeInTransaction();
                }));

        assertThat(commits()).isEqualTo("advance off, write on, write on");
    }

    @Test
    void theGuardsWriteHasOneFlush() throws SQLException { // E2
        recordCommits();

        blocking.withLock(REQUEST, lease -> guard.write("a", lease.token(), tx -> FenceTable.run(tx, WRITE)));

        assertThat(commits()).isEqualTo("advance off, write on");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anAdvanceBeforeAReadThatNoCommitFlushesWaitsForTheDisk(boolean isReadOnlyTransaction)
            throws SQLException { // E2
        recordCommits();

        blocking.runWithLock(REQUEST, lease -> {
            try (Connection connection = guard.dataSource().getConnection()) {
                connection.setReadOnly(isReadOnlyTransaction);
                connection.setAutoCommit(!isReadOnlyTransaction);
                PoolOfOne.ask(connection, "SELECT count(*) FROM log");
                connection.setAutoCommit(true);
            }
        });

        assertThat(commits()).isEqualTo("advance on");
    }

    @Test
    void theWorkOfTheGuardsWriteCanSetSavepoints() throws SQLException {
        blocking.withLock(
                REQUEST,
                lease -> guard.write("a", lease.token(), tx -> {
                    Savepoint start = tx.setSavepoint();
                    FenceTable.run(tx, WRITE);
                    tx.rollback(start);
                    return FenceTable.run(tx, WRITE);
                }));

        assertThat(database.number("SELECT count(*) FROM log")).isOne();
    }

    @Test
    void aReadFromAReplicaMakesLaterAdvancesWaitForTheDisk() throws SQLException { // E24
        recordCommits();

        blocking.runWithLock(REQUEST, lease -> {
            writeInTransaction();
            Advances.noteReplicaRead("a", lease.token());
        });
        blocking.runWithLock(REQUEST, lease -> writeInTransaction());

        assertThat(commits()).isEqualTo("advance off, write on, advance on, write on");
    }

    @Test
    void anOvertakenReaderCannotWriteAndCommitInOneString() { // E2
        assertThatThrownBy(() -> blocking.runWithLock(REQUEST.permits(1, 2), reader -> {
                    guard.advance("a", Database.token(reader.token().value() + 1))
                            .block(PATIENCE);
                    try (Connection connection = guard.dataSource().getConnection()) {
                        connection.setAutoCommit(false);
                        FenceTable.run(connection, "SELECT 1", WRITE + "; COMMIT");
                    }
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(database.number("SELECT count(*) FROM log")).isZero();
    }

    /** The driver's connection can end the checked transaction unseen, which lets a successor advance. */
    @Test
    void anUnwrappedConnectionKeepsTheCommitCheck() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(REQUEST, lease -> {
                    try (Connection connection = guard.dataSource().getConnection()) {
                        connection.setAutoCommit(false);
                        PoolOfOne.ask(connection, "SELECT count(*) FROM log");
                        Connection driver = connection.unwrap(PgConnection.class);
                        driver.rollback();
                        JdbcFencingGuard.create(connections(database), PATIENT)
                                .advance("a", Database.token(lease.token().value() + 1))
                                .block(PATIENCE);
                        FenceTable.run(driver, WRITE);
                        connection.commit();
                    }
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(database.number("SELECT count(*) FROM log")).isZero();
    }

    /** No fence can rise during the transaction, so the test counts the calls of the check. */
    @ParameterizedTest
    @CsvSource({"SELECT 1, 1", "SET LOCAL work_mem = 8192, 2"})
    void aSettingKeepsTheCommitCheck(String sql, long checks) throws SQLException { // W3
        database.execute("CREATE SEQUENCE checks");
        database.execute("ALTER FUNCTION fencing_guard_enter_prepared_v1 RENAME TO uncounted");
        database.execute(
                "CREATE FUNCTION fencing_guard_enter_prepared_v1(text, bigint, text) RETURNS boolean"
                        + " LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('checks'); PERFORM uncounted($1, $2, $3); RETURN true; END $$");

        blocking.runWithLock(REQUEST, lease -> {
            try (Connection connection = guard.dataSource().getConnection()) {
                connection.setAutoCommit(false);
                FenceTable.run(connection, WRITE, sql);
                connection.commit();
            }
        });

        assertThat(database.number("SELECT last_value FROM checks")).isEqualTo(checks);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsUnderAPermitNeedNoSchemaOfTheGuard(boolean autoCommit) throws SQLException {
        Database empty = Database.empty(PostgresServer.shared());
        DataSource fenced = JdbcFencingGuard.create(connections(empty), PATIENT).dataSource();

        blocking.runWithLock(REQUEST.permits(1, 2), permit -> {
            try (Connection connection = fenced.getConnection();
                    Statement statement = connection.createStatement()) {
                connection.setAutoCommit(autoCommit);
                assertThat(statement.executeQuery("SELECT 1").next()).isTrue();
                connection.setAutoCommit(true);
            }
        });
    }
}
