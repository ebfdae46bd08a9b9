package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on PostgreSQL, with and without notifications. */
@Tag("full")
class PostgresClientContractTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static PostgresFixture fixture;

    @BeforeAll
    static void open() {
        fixture = new PostgresFixture(POSTGRES.server());
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("delayed")
    class WithNotifications implements LockCancellationContract, LockQueueContract {
        @Override
        public LockBackend backend() {
            return fixture.otherBackend();
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class Polling implements LockCancellationContract {
        @Override
        public LockBackend backend() {
            return PostgresLockBackend.create(fixture.pool, new Opaque(fixture.factory()))
                    .replyTimeout(PATIENCE);
        }
    }
}
