package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** The guard meets a transaction that it did not begin. It never rolls that back in silence. (E5) */
@Tag("full")
@ChangesJvm("replaces the loggers")
@ParameterizedClass
@EnumSource(names = {"POSTGRESQL", "MARIADB", "CONNECTOR_J"})
class ForeignTransactionTest {
    @RegisterExtension
    static final MySqlExtension SERVER = PooledDriver.MYSQL;

    private static final String WARNING = "an open transaction, which is now rolled back";
    private static final FencingGuardOptions PATIENT =
            FencingGuardOptions.defaults().cleanupAge(Duration.ZERO).replyTimeout(PATIENCE);

    private final String resource = Database.resource();
    private final LockRequest request = LockRequest.of(resource).leaseTime(Duration.ofHours(1));
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final PooledDriver driver;
    private final PoolOfOne pool;
    private final JdbcFencingGuard guard;

    ForeignTransactionTest(PooledDriver driver) {
        this.driver = driver;
        this.pool = PoolOfOne.hikari(driver.connections());
        this.guard = JdbcFencingGuard.create(pool.source(), PATIENT);
        driver.database().execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        pool.close();
    }

    private long amount() {
        return driver.database().number("SELECT amount FROM balance WHERE resource = '" + resource + "'");
    }

    /** HikariCP does not see a transaction that SQL has begun, so the next borrower gets it. */
    private void leaveAWriteOpen() {
        new JdbcTemplate(pool.source()).execute("BEGIN");
        new JdbcTemplate(pool.source()).execute(Writer.sql(resource));
    }

    @ParameterizedTest
    @EnumSource(names = {"JDBC_TEMPLATE", "PREPARED_BATCH", "TRANSACTION"})
    void aLockedWriteIsStoredOrFails(Writer writer) {
        Throwable failure = catchThrowable(() -> blocking.guard(guard).runWithLock(request, lease -> {
            leaveAWriteOpen();
            writer.add(guard.dataSource(), resource);
        }));

        if (driver == PooledDriver.POSTGRESQL && writer != Writer.TRANSACTION) {
            assertThat(failure).hasMessageContaining("an earlier borrower has left a transaction open");
            assertThat(log.getErrContent()).contains(WARNING);
            new JdbcTemplate(pool.source()).execute(Writer.sql(resource));
            assertThat(amount()).as("the next borrower's write").isOne();
        } else {
            assertThat(failure).isNull();
            assertThat(amount()).isEqualTo(2);
            assertThat(log.getErrContent()).doesNotContain(WARNING);
        }
    }

    @Test
    void storesALockedProcedureCallOrFails() {
        String name = "add_" + resource.replaceAll("\\W", "");
        String body = driver == PooledDriver.POSTGRESQL ? "LANGUAGE sql AS $$%s$$" : "%s";
        driver.database().owner().execute("CREATE PROCEDURE " + name + "() " + body.formatted(Writer.sql(resource)));

        Throwable failure = catchThrowable(() -> blocking.guard(guard).runWithLock(request, lease -> {
            leaveAWriteOpen();
            new JdbcTemplate(guard.dataSource()).execute("CALL " + name + "()");
        }));

        assertThat(amount()).isEqualTo(failure == null ? 2 : 0);
    }

    @Test
    void warnsIfItClosesTheTransactionAfterAHoldersRead() throws SQLException {
        blocking.guard(guard).runWithLock(request, lease -> {
            leaveAWriteOpen();
            try (Connection connection = guard.dataSource().getConnection()) {
                connection.setAutoCommit(false);
                PoolOfOne.ask(connection, "SELECT amount FROM balance");
            }
        });

        assertThat(log.getErrContent()).contains(WARNING);
    }

    @Test
    void warnsIfAHoldersAdvanceMeetsTheTransaction() {
        leaveAWriteOpen();

        assertThatThrownBy(() ->
                        blocking.runWithLock(request, lease -> Writer.JDBC_TEMPLATE.add(guard.dataSource(), resource)))
                .hasMessageContaining("began before the lock");
        assertThat(log.getErrContent()).containsAnyOf(WARNING, "closed with an open transaction");
    }

    @Test
    void warnsIfItBorrowsTheTransactionInAutoCommitMode() {
        leaveAWriteOpen();

        guard.advance(resource, Database.token(1)).block(PATIENCE);

        assertThat(log.getErrContent()).contains(WARNING);
    }

    @Test
    void warnsIfItBorrowsTheTransactionInManualMode() throws SQLException {
        try (PoolOfOne careless = PoolOfOne.unknown(driver.connections())) {
            JdbcFencingGuard borrower = JdbcFencingGuard.create(careless.source(), PATIENT);
            careless.source().getConnection().setAutoCommit(false);
            borrower.advance(resource, Database.token(1)).block(PATIENCE);
            assertThat(log.getErrContent()).doesNotContain(WARNING);

            Writer.JDBC_TEMPLATE.add(careless.source(), resource);
            borrower.advance(resource, Database.token(2)).block(PATIENCE);

            assertThat(log.getErrContent()).contains(WARNING);
        }
    }

    @Test
    void doesNotMistakeAFailedStatementForATransaction() throws SQLException {
        blocking.guard(guard).runWithLock(request, lease -> {
            try (Connection connection = guard.dataSource().getConnection()) {
                assertThatThrownBy(() -> PoolOfOne.ask(connection, "SELECT missing"))
                        .isInstanceOf(SQLException.class);
                assertThatThrownBy(() -> connection.createStatement().execute("DELETE FROM missing"))
                        .isInstanceOf(SQLException.class);
            }
        });

        assertThat(log.getErrContent()).doesNotContain(WARNING);
    }

    @Test
    void failsTheOuterCommitIfANestedCallCannotAdvance() throws SQLException {
        JdbcFencingGuard unpooled = JdbcFencingGuard.create(driver.connections(), PATIENT);
        blocking.unfenced().runWithLock(request.reentrant(), outer -> {
            try (Connection connection = unpooled.dataSource().getConnection()) {
                connection.setAutoCommit(false);
                connection.createStatement().execute(Writer.sql(resource));
                guard.advance(resource, Database.token(outer.token().value() + 1))
                        .block(PATIENCE);

                assertThatThrownBy(() -> blocking.runWithLock(
                                request.reentrant(),
                                inner -> connection.createStatement().execute(Writer.sql(resource))))
                        .isInstanceOf(StaleTokenException.class);
                assertThatThrownBy(connection::commit).hasCauseInstanceOf(StaleTokenException.class);
            }
        });

        assertThat(amount()).isZero();
        assertThat(log.getErrContent()).contains(WARNING);
    }
}
