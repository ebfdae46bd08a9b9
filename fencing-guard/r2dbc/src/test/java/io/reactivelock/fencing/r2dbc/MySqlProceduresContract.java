package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Procedures, scripts and batches on a fenced connection to MySQL or MariaDB. The guard commits nothing that the
 * application has not asked to commit, and reports no count for a row that is not stored. (E23, W3)
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
public abstract class MySqlProceduresContract {
    private static final String A = "UPDATE item SET n = n + 1 WHERE id = 1";
    private static final String B = "UPDATE item SET n = n + 1 WHERE id = 2";
    private static final String FAIL = "INSERT INTO item VALUES (1, 0)";

    /** A fenced connection in auto-commit. Its methods wait, and throw unchecked exceptions. */
    public interface Session {
        /** Sends a text, which may have several statements. */
        void run(String sql);

        /** Sends a batch, and passes on the count of each statement that the driver reports as successful. */
        void batch(List<String> statements, Consumer<Long> counts);
    }

    private final Supplier<MySqlServer> server;
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private MySqlGuardDatabase database;
    private LockRequest request;

    protected MySqlProceduresContract(Supplier<MySqlServer> server) {
        this.server = server;
    }

    /**
     * Runs a program on a fenced connection under a lock, and closes that connection.
     *
     * @param severalHosts whether the driver must be one that can change its session
     */
    protected abstract void underLock(
            MySqlDatabase user, boolean severalHosts, LockClient client, LockRequest lock, Consumer<Session> program);

    @BeforeAll
    void createDatabase() {
        database = MySqlGuardDatabase.create(server.get(), MySqlDatabase::r2dbcMariadbUrl);
        database.execute("CREATE TABLE item (id INT PRIMARY KEY, n INT)");
        procedure("transfer", "START TRANSACTION", A, FAIL, "COMMIT");
        procedure("reserve", "START TRANSACTION", A);
        procedure("loose", A, FAIL);
        procedure("whole", "START TRANSACTION", A, "COMMIT");
        procedure("goes_on", A, "COMMIT", B);
        procedure("handled", "DECLARE EXIT HANDLER FOR SQLEXCEPTION ROLLBACK", A, FAIL);
        procedure("isolated", "SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "START TRANSACTION", A, "COMMIT");
        procedure("by_hand", "SET autocommit = 0", A, FAIL, "COMMIT");
        procedure("tidy", "DO RELEASE_ALL_LOCKS()", "COMMIT");
        procedure(
                "overtaken",
                "CALL tidy()",
                "UPDATE fencing_guard SET token = token + 1 WHERE resource = @lock",
                A,
                "COMMIT");
        procedure("only_b", B);
    }

    private void procedure(String name, String... statements) {
        database.execute("CREATE PROCEDURE " + name + "() BEGIN " + String.join("; ", statements) + "; END");
    }

    @BeforeEach
    void reset() {
        request = LockRequest.of(Database.resource()).leaseTime(Duration.ofHours(1));
        database.user().execute("DELETE FROM item", "INSERT INTO item VALUES (1, 0), (2, 0), (3, 0)");
    }

    @AfterAll
    void close() {
        locks.close().block(PATIENCE);
    }

    /** The programs that behave as on the bare driver also inside a hidden transaction. */
    Stream<Arguments> everywhere() {
        return Stream.of(
                        List.of("CALL transfer()"),
                        List.of("CALL transfer()", "ROLLBACK", B),
                        List.of("CALL transfer()", "COMMIT"),
                        List.of("CALL reserve()", B, "ROLLBACK"),
                        List.of("CALL reserve()", "COMMIT"),
                        List.of("CALL loose()", "ROLLBACK"),
                        List.of("CALL whole()", B),
                        List.of("CALL goes_on()", "ROLLBACK"),
                        List.of("BEGIN", B, "CALL transfer()", "ROLLBACK"),
                        List.of("BEGIN", "CALL reserve()", "ROLLBACK"),
                        List.of("BEGIN", "CALL goes_on()", B),
                        List.of(A + "; " + FAIL + "; BEGIN; " + B),
                        List.of(A + "; BEGIN; " + B + "; " + FAIL + "; COMMIT", "COMMIT"),
                        List.of("BEGIN; SELECT missing FROM item", A, "ROLLBACK"))
                .flatMap(program -> Stream.of(arguments(program, false), arguments(program, true)));
    }

    Stream<Arguments> inRealAutoCommit() {
        return Stream.of(
                        List.of("CALL handled()"),
                        List.of("CALL isolated()"),
                        List.of("SET autocommit = 0", "CALL isolated()", B, "ROLLBACK"),
                        List.of("SET autocommit = 0", "SAVEPOINT a", "CALL only_b()", "ROLLBACK TO a", A, "COMMIT"),
                        List.of("CALL by_hand()", "ROLLBACK"),
                        List.of("BEGIN; " + A + "; COMMIT; " + B + "; " + FAIL))
                .map(program -> arguments(program, false));
    }

    @ParameterizedTest
    @MethodSource({"everywhere", "inRealAutoCommit"})
    void behavesAsOnTheBareDriver(List<String> program, boolean severalHosts) throws SQLException {
        List<Boolean> expected = new ArrayList<>();
        try (Connection bare = DriverManager.getConnection(database.user().jdbcUrl() + "&allowMultiQueries=true");
                Statement statement = bare.createStatement()) {
            program.forEach(sql -> expected.add(catchThrowable(() -> statement.execute(sql)) == null));
            statement.execute("ROLLBACK");
        }
        List<String> stored = stored();
        reset();

        List<Boolean> succeeded = new ArrayList<>();
        underLock(
                database.user(),
                severalHosts,
                locks,
                request,
                session -> program.forEach(sql -> {
                    Throwable error = catchThrowable(() -> session.run(sql));
                    assertThat(error instanceof FencingGuardException)
                            .as("refused: %s", error)
                            .isFalse();
                    succeeded.add(error == null);
                }));

        assertThat(succeeded).isEqualTo(expected);
        assertThat(stored()).isEqualTo(stored);
    }

    @Test
    void reportsAnUnknownOutcomeIfTheFenceRisesPastAProcedure() {
        for (List<String> program :
                List.of(List.of("CALL overtaken()"), List.of("SET autocommit = 0", "CALL overtaken()", "COMMIT"))) {
            reset();

            assertThatThrownBy(() -> underLock(database.user(), false, locks, request, session -> {
                        session.run("SET @lock = '" + request.name() + "'");
                        program.forEach(session::run);
                    }))
                    .isInstanceOfSatisfying(
                            FencingGuardException.class,
                            error -> assertThat(error.isOutcomeUnknown()).isTrue())
                    .hasMessageContaining("RELEASE_ALL_LOCKS");
            assertThat(stored()).containsExactly("1", "0", "0");
        }
    }

    @Test
    void takesItsNamedLocksAgainAfterAProcedureHasReleasedThem() {
        underLock(database.user(), false, locks, request, session -> {
            List.of("SET autocommit = 0", "CALL tidy()", "CALL only_b()").forEach(session::run);

            String name = "CALL fencing_guard_name_entries('" + request.name() + "', @t, @s)";
            String used = "SELECT COUNT(IS_USED_LOCK(CONCAT(@t, 0))) + COUNT(IS_USED_LOCK(CONCAT(@s, 0)))";
            assertThat(database.user().execute(name, used)).containsExactly("2");
        });
    }

    @Test
    void aProcedureFollowsTheHoldersOtherCheckAboveItsSnapshot() {
        MySqlDatabase user = database.user();
        underLock(user, false, locks, request, session -> {
            if (server.get().flavour() == MySqlFlavour.MARIADB) {
                session.run("SET innodb_snapshot_isolation = ON");
            }
            List.of("BEGIN", "SELECT n FROM item WHERE id = 1").forEach(session::run);
            user.execute("UPDATE fencing_guard SET check_id = 1 WHERE resource = '" + request.name() + "'");

            List.of("CALL only_b()", "COMMIT").forEach(session::run);
        });

        assertThat(stored()).containsExactly("0", "1", "0");
    }

    @Test
    void aBatchThatDeadlocksReportsNoCountAndStoresNothing() throws SQLException {
        List<Long> counts = new ArrayList<>();
        try (Connection rival = database.user().connect();
                Statement statement = rival.createStatement()) {
            // The server ends the smaller transaction.
            statement.execute("BEGIN");
            for (int id = 10; id < 40; id++) {
                statement.execute("INSERT INTO item VALUES (" + id + ", 0)");
            }
            statement.execute(B);
            CompletableFuture<Void> batch = CompletableFuture.runAsync(() -> underLock(
                    database.user(),
                    false,
                    locks,
                    request,
                    session -> session.batch(List.of(A, B, "UPDATE item SET n = 1 WHERE id = 3"), counts::add)));
            database.awaitBlocked(B, 1);
            statement.execute(A);
            statement.execute("ROLLBACK");

            assertThatThrownBy(batch::join).hasStackTraceContaining("try restarting transaction");
        }

        assertThat(counts).isEmpty();
        assertThat(stored()).containsExactly("0", "0", "0");
    }

    private List<String> stored() {
        return database.user().execute("SELECT n FROM item ORDER BY id");
    }
}
