package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A connection of the application that the guard gives up leaves no running statement on the server. (G12) */
@Tag("full")
class AbandonedStatementTest {
    @RegisterExtension
    static final MySqlExtension SERVER = PooledDriver.MYSQL;

    private static final FencingGuardOptions HASTY =
            FencingGuardOptions.defaults().lockTimeout(Duration.ofMillis(100)).replyTimeout(Duration.ofSeconds(1));

    @ParameterizedTest
    @EnumSource
    void stopsAnAdvanceThatTimesOut(Driver driver) throws SQLException {
        GuardDatabase database = PooledDriver.valueOf(driver.name()).database().another();
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        LockRequest request = LockRequest.of(Database.resource()).leaseTime(Duration.ofHours(1));
        try (PoolOfOne pool = PoolOfOne.hikari(connections(driver, database));
                Connection administrator = connections(driver, database.owner()).getConnection()) {
            DataSource fenced = JdbcFencingGuard.create(pool.source(), HASTY).dataSource();
            long session = Long.parseLong(pool.ask(database.sessionId()));
            administrator.createStatement().execute(stallAdvances(driver));

            assertThatThrownBy(() -> BlockingLockClient.create(locks)
                            .runWithLock(request, lease -> Writer.AUTO_COMMIT.add(fenced, request.name())))
                    .isInstanceOfSatisfying(
                            FencingGuardException.class,
                            e -> assertThat(e.isTransient()).isTrue());

            database.awaitEnded(session);
        } finally {
            locks.close().block(PATIENCE);
        }
    }

    private static DataSource connections(Driver driver, GuardDatabase database) {
        return driver.connections(database, database.host(), database.port(), Map.of());
    }

    /** Returns SQL that delays each advance in a way that the lock timeout does not end. */
    private static String stallAdvances(Driver driver) {
        return driver == Driver.POSTGRESQL
                ? "ALTER TABLE fencing_guard ADD CHECK (pg_sleep(600) IS NOT NULL) NOT VALID"
                : "LOCK TABLES fencing_guard WRITE";
    }
}
