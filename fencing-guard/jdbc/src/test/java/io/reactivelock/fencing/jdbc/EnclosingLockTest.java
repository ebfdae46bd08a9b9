package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The guard's {@code write} on a thread that holds a second lock. */
class EnclosingLockTest {
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE)
            .idleInTransactionTimeout(PATIENCE);

    private final Database database = Database.shared().another();
    private final DataSource pool = Driver.POSTGRESQL.connections(database, database.host(), database.port(), Map.of());
    private final JdbcFencingGuard guard = JdbcFencingGuard.create(pool, PATIENT);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient plain = BlockingLockClient.create(locks);

    @AfterEach
    void closeTheClient() {
        locks.close().block(PATIENCE);
    }

    @Test
    void advancesAndChecksAnotherLeaseOfAPlainClient() throws SQLException { // E2
        plain.runWithLock(request("outer"), lease -> {
            writeUnderAnotherLock();
            assertThat(database.highest("outer")).isEqualTo(lease.token().value());

            takeOver(lease);
            assertThatThrownBy(this::writeUnderAnotherLock)
                    .isInstanceOfSatisfying(
                            StaleTokenException.class,
                            e -> assertThat(e.resource()).isEqualTo("outer"));
        });

        assertThat(database.number("SELECT count(*) FROM log")).isOne();
    }

    @Test
    void ignoresALeaseOfAnUnfencedClient() throws SQLException {
        plain.unfenced().runWithLock(request("outer"), lease -> {
            takeOver(lease);
            writeUnderAnotherLock();
        });

        assertThat(database.number("SELECT count(*) FROM log")).isOne();
    }

    @Test
    void checksALockWhoseAcquisitionHasAdvancedIt() {
        JdbcFencingGuard other = JdbcFencingGuard.create(pool, PATIENT);

        assertThatThrownBy(() -> plain.guard(other).runWithLock(request("outer"), lease -> {
                    takeOver(lease);
                    writeUnderAnotherLock();
                }))
                .isInstanceOfSatisfying(
                        StaleTokenException.class, e -> assertThat(e.resource()).isEqualTo("outer"));

        assertThat(database.number("SELECT count(*) FROM log")).isZero();
    }

    @Test
    void toleratesARepeatedAdvanceOfSuchALock() throws SQLException {
        DataSource snapshots = Driver.POSTGRESQL.connections(
                database, database.host(), database.port(), Map.of(Database.ISOLATION, "repeatable read"));
        JdbcFencingGuard writer = JdbcFencingGuard.create(snapshots, PATIENT);

        plain.guard(JdbcFencingGuard.create(snapshots, PATIENT))
                .runWithLock(
                        request("outer"),
                        outer -> plain.runWithLock(
                                request("inner"),
                                inner -> writer.write("inner", inner.token(), tx -> {
                                    guard.advance("outer", outer.token()).block(PATIENCE);
                                    return tx.createStatement()
                                            .executeUpdate("INSERT INTO log (resource) VALUES ('inner')");
                                })));

        assertThat(database.number("SELECT count(*) FROM log")).isOne();
    }

    private void takeOver(Lease lease) {
        guard.advance(lease.name(), Database.token(lease.token().value() + 1)).block(PATIENCE);
    }

    private void writeUnderAnotherLock() throws SQLException {
        plain.runWithLock(
                request("inner"),
                lease -> guard.write(
                        lease.name(),
                        lease.token(),
                        tx -> tx.createStatement().executeUpdate("INSERT INTO log (resource) VALUES ('inner')")));
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
    }
}
