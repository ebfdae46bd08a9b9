package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testkit.PermitHandOffContract;
import io.reactivelock.testkit.PermitLocks;
import io.reactivelock.testservers.PostgresExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the contracts of permits, and the contracts of locks on a single permit with a limit of one. */
@Tag("full")
class PostgresPermitsTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static PostgresFixture fixture;
    private static LockBackend permits;

    @BeforeAll
    static void open() {
        fixture = new PostgresFixture(POSTGRES.server());
        permits = PermitLocks.of(fixture.otherBackend().claimTime(PostgresFixture.CLAIM));
    }

    @AfterAll
    static void close() {
        permits.close().block(PATIENCE);
        fixture.close();
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("delayed")
    class OfABackend implements PermitHandOffContract, LockListingContract, DirectoryQueueContract {
        @Override
        public LockBackend backend() {
            return permits;
        }

        @Override
        public LockBackend another() {
            return PermitLocks.of(fixture.otherBackend());
        }

        @Override
        public int locksForSeveralSteps() {
            return DirectorySql.ROWS_PER_STEP + 1;
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class OfAClient implements LockCancellationContract, LockQueueContract {
        @Override
        public LockBackend backend() {
            return PermitLocks.of(fixture.otherBackend());
        }
    }
}
