package io.reactivelock.mysql;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on the default server, with and without rings. */
@Tag("full")
class MySqlClientContractTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private static MySqlFixture fixture;
    private static MySqlDatabase otherUser;

    @BeforeAll
    static void open() {
        fixture = new MySqlFixture(MYSQL.server());
        otherUser = MYSQL.server().newUser(fixture.database, "ALL");
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("delayed")
    class WithRings implements LockCancellationContract, LockQueueContract {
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
        public LockBackend backend() {
            return fixture.own(MySqlLockBackend.create(fixture.pool, fixture.factory(otherUser)));
        }
    }
}
