package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlFixture.PATIENCE;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.holder;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Flux;

/** Runs the client's contracts on the default server, with and without rings. */
@Tag("full")
class MySqlClientContractTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    /** Long, because calls are slow when all tests commit at once on a busy machine. */
    private static final Duration LEASE_TIME = Duration.ofSeconds(4);

    private static MySqlFixture fixture;
    private static MySqlDatabase otherUser;

    @BeforeAll
    static void open() {
        fixture = new MySqlFixture(MYSQL.server());
        otherUser = MYSQL.server().newUser(fixture.database, "ALL");
        // connects, so that the first leases do not end before all tests have their connections
        Flux.range(0, 16)
                .flatMap(i -> fixture.backend.tryAcquire(command("warm" + i, holder())), 16)
                .blockLast(PATIENCE);
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class WithRings implements LockCancellationContract, LockQueueContract {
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
    @Tag("nightly")
    @Execution(ExecutionMode.CONCURRENT)
    class WithoutTheRightToRing implements LockCancellationContract {
        @Override
        public Duration leaseTime() {
            return LEASE_TIME;
        }

        @Override
        public LockBackend backend() {
            return fixture.own(MySqlLockBackend.create(fixture.pool, fixture.factory(otherUser)));
        }
    }
}
