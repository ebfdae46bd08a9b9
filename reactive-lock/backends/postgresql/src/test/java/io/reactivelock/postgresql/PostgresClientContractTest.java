package io.reactivelock.postgresql;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Flux;

/** Runs the client's contracts on PostgreSQL, with and without notifications. */
class PostgresClientContractTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    /** Long, because calls are slow when all tests commit at once on a busy machine. */
    private static final Duration LEASE_TIME = Duration.ofSeconds(4);

    private static PostgresFixture fixture;

    @BeforeAll
    static void open() {
        fixture = new PostgresFixture(POSTGRES.server());
        // warms up the pool, or the first leases would expire while the tests still wait for connections
        Flux.range(0, 16)
                .flatMap(
                        i -> fixture.backend.tryAcquire(PostgresFixture.command("warm" + i, PostgresFixture.holder())),
                        16)
                .blockLast(PostgresFixture.PATIENCE);
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class WithNotifications implements LockCancellationContract, LockQueueContract {
        @Override
        public Duration leaseTime() {
            return LEASE_TIME;
        }

        @Override
        public LockBackend backend() {
            return fixture.otherBackend();
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("full")
    class Polling implements LockCancellationContract {
        @Override
        public Duration leaseTime() {
            return LEASE_TIME;
        }

        @Override
        public LockBackend backend() {
            return PostgresLockBackend.create(fixture.pool, new Opaque(fixture.factory()))
                    .replyTimeout(PostgresFixture.PATIENCE);
        }
    }
}
