package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The locks of a shared lease's check. The sessions call the procedures directly, so that they can pause between the
 * check and the commit. Each permit has the token 20, and the writers have 10 and 30.
 */
@Tag("full")
class SharedLeasesTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private static final String PERMIT = "CONCAT(HEX('a'), ':20:', RPAD('02', 32, '0'), ':2,')";
    private static final String CHECK = "CALL fencing_guard_hold_v1(" + PERMIT + ", 'check', 1, FALSE)";
    private static final String COMMIT = "CALL fencing_guard_hold_v1(" + PERMIT + ", 'commit', 1, FALSE)";
    private static final String OWN_CHECK = "CALL fencing_guard_check_shared_v1(" + PERMIT + ", 1, FALSE)";
    private static final String BEFORE_PROCEDURE =
            "CALL fencing_guard_hold_statement_v1(" + PERMIT + ", 'alone', 1, FALSE)";
    private static final String EARLIER_WRITER = "CALL fencing_guard_enter_one_v1('a', 10, X'01', 'advance', 100, 0)";
    private static final String LATER_WRITER = "CALL fencing_guard_enter_one_v1('a', 30, X'03', 'advance', 1, 0)";
    private static final String FORBID_TERMINATION = "CREATE PROCEDURE fencing_guard_ends_no_session() BEGIN END";

    private final MySqlDatabase database = MYSQL.server().newDatabase();
    private final List<Connection> connections = new ArrayList<>();

    @BeforeEach
    void createSchema() {
        MySqlFencingGuard.create(ConnectionFactories.get(database.r2dbcMariadbUrl()))
                .createSchema()
                .block(PATIENCE);
        database.execute("CREATE TABLE sale (id INT AUTO_INCREMENT PRIMARY KEY)", "CALL fencing_guard_raise_2(0)");
    }

    @AfterEach
    void close() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
    }

    @Test
    void fortyHoldersKeepTheirCheckOfAFenceAtOnce() throws SQLException {
        database.execute(EARLIER_WRITER);

        for (Connection holder : checked(40)) {
            run(holder, "COMMIT");
        }

        assertThat(sales()).isEqualTo(40);
        assertThat(fences()).containsExactly("10");
    }

    @Test
    void holdersCommitWithoutAFenceWhileAllNamedLocksAreInUse() throws SQLException {
        for (int i = 0; i < 40; i++) {
            run(connect(), BEFORE_PROCEDURE);
        }

        run(written("READ COMMITTED"), COMMIT);
        run(written("REPEATABLE READ"), COMMIT);

        assertThat(sales()).isEqualTo(2);
        assertThat(fences()).isEmpty();
    }

    /** READ COMMITTED locks no gap. The other holders leave first, so that only the last one keeps the writer out. */
    @ParameterizedTest
    @CsvSource({"true, 1", "true, 33", "false, 1", "false, 33"})
    void aWriterWaitsForTheCommitThatFollowsACheck(boolean hasFence, int holders) throws SQLException {
        database.execute(FORBID_TERMINATION, hasFence ? EARLIER_WRITER : "DO 0");
        List<Connection> checked = checked(holders);
        for (Connection other : checked.subList(0, holders - 1)) {
            run(other, "CALL fencing_guard_leave_v1()");
        }

        assertThatThrownBy(() -> run(connect(), LATER_WRITER)).hasMessageMatching(".*(Lock wait|can still commit).*");

        assertThat(fences()).doesNotContain("30");
    }

    /** The first holder commits at once, so that only the second one keeps the writer out. */
    @ParameterizedTest
    @CsvSource({"true, READ COMMITTED", "false, READ COMMITTED", "true, REPEATABLE READ"})
    void theFirstWriterWaitsForCallersThatHaveCheckedWithoutAFence(boolean isUsual, String level) // E1
            throws SQLException {
        String writer = isUsual ? LATER_WRITER : "CALL fencing_guard_advance_v1('a', 30, X'03', 1, 0)";
        Connection first = written(level);
        Connection second = written(level);
        run(first, OWN_CHECK);
        run(second, OWN_CHECK);
        run(first, "COMMIT");

        assertThatThrownBy(() -> run(connect(), writer)).hasMessageContaining("Lock wait");
        assertThat(fences()).isEmpty();

        run(second, "COMMIT");
        database.execute(writer);
        assertThat(sales()).isEqualTo(2);
        assertThat(fences()).containsExactly("30");
        assertThat(database.execute("SELECT 1 FROM fencing_guard_operation")).isEmpty();
    }

    @Test
    void aCallersCheckWithoutAFenceDoesNotDelayOtherResources() throws SQLException {
        run(written("READ COMMITTED"), OWN_CHECK);

        for (int i = 0; i < 8; i++) {
            database.execute(LATER_WRITER.replace("'a',", "'b" + i + "',"));
        }

        assertThat(database.execute("SELECT 1 FROM fencing_guard WHERE token = 30"))
                .hasSize(8);
    }

    @Test
    void aCallerChecksWithoutAFenceInAReadOnlyTransaction() throws SQLException {
        run(connect(), "START TRANSACTION READ ONLY", OWN_CHECK, "COMMIT");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWriterTerminatesTheProcedureOfAReader(boolean hasFence) throws SQLException {
        database.execute(hasFence ? EARLIER_WRITER : "DO 0");
        Connection reader = connect();
        run(reader, BEFORE_PROCEDURE);

        database.execute(LATER_WRITER.replace("'advance', 1,", "'advance', 100,"));

        assertThatThrownBy(() -> run(reader, "DO 0")).isInstanceOf(SQLException.class);
    }

    @ParameterizedTest
    @CsvSource({"true, READ COMMITTED", "true, REPEATABLE READ", "false, READ COMMITTED", "false, REPEATABLE READ"})
    void rejectsAReaderWhoseSnapshotLacksTheWritersAdvance(boolean hasFence, String level) throws SQLException {
        database.execute(hasFence ? EARLIER_WRITER : "DO 0");
        Connection reader = written(level);
        run(reader, "/*M!101108 SET innodb_snapshot_isolation = ON */", "SELECT * FROM sale");
        database.execute(LATER_WRITER);

        assertThatThrownBy(() -> run(reader, COMMIT)).hasMessageContaining("the token is stale, the highest is 30");
        run(reader, "COMMIT");
        assertThatThrownBy(() -> run(reader, BEFORE_PROCEDURE)).hasMessageContaining("the token is stale");

        assertThat(sales()).isZero();
    }

    @Test
    void anOvertakenReaderCommitsAReadOnlyTransaction() throws SQLException {
        database.execute(LATER_WRITER);

        run(connect(), "START TRANSACTION READ ONLY", "SELECT * FROM sale", COMMIT);
    }

    private List<Connection> checked(int count) throws SQLException {
        List<Connection> holders = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            holders.add(written("READ COMMITTED"));
            run(holders.getLast(), CHECK);
        }
        return holders;
    }

    private Connection written(String level) throws SQLException {
        Connection holder = connect();
        run(holder, "SET TRANSACTION ISOLATION LEVEL " + level, "START TRANSACTION", "INSERT INTO sale VALUES ()");
        return holder;
    }

    private Connection connect() throws SQLException {
        connections.add(database.connect());
        return connections.getLast();
    }

    private int sales() {
        return database.execute("SELECT id FROM sale").size();
    }

    private List<String> fences() {
        return database.execute("SELECT token FROM fencing_guard WHERE resource = 'a'");
    }

    private static void run(Connection connection, String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
