package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.PostgresExtension;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** Proves the hazards of {@code pg_advisory_lock} that the manual names as the reason to offer no tool for it. */
@Tag("full")
class SessionLocksTest extends ToolScenarios {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private final long key = AdvisoryLockSql.key(name);
    private final ConnectionPool one = Database.pool(database.factory(), 1);
    private final Connection other = begin();

    SessionLocksTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }

    @Test
    void aSessionLockIsReentrantAndOutlivesTheReturnToThePool() {
        Connection first = Objects.requireNonNull(one.create().block(PATIENCE));
        assertThat(tryLock(first)).isTrue();
        assertThat(tryLock(first)).isTrue();
        Database.close(first);

        assertThat(tryLock(other)).isFalse();
        Connection next = Objects.requireNonNull(one.create().block(PATIENCE));
        assertThat(tryLock(next)).isTrue();
        Database.close(next);
        one.close().block(PATIENCE);
    }

    @Test
    void aCancelledWaiterStillGetsTheSessionLock() {
        assertThat(tryLock(other)).isTrue();
        Connection session = Objects.requireNonNull(one.create().block(PATIENCE));
        Disposable waiting = Database.run(session, "DO 'BEGIN PERFORM pg_advisory_lock(" + key + "); END'")
                .subscribe();
        awaitWaiting(1);

        waiting.dispose();
        Database.run(other, "SELECT pg_advisory_unlock(" + key + ")").block(PATIENCE);

        awaitWaiting(0);
        assertThat(tryLock(other)).isFalse();
        Database.close(session);
        one.close().block(PATIENCE);
    }

    private boolean tryLock(Connection connection) {
        return Objects.requireNonNull(
                        Mono.from(Database.query(connection, "SELECT pg_try_advisory_lock(" + key + ")::int::bigint"))
                                .block(PATIENCE))
                == 1;
    }
}
