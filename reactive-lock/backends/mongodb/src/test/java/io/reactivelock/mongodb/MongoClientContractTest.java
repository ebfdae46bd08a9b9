package io.reactivelock.mongodb;

import static io.reactivelock.Answers.untilAnswered;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testservers.MongoServer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on MongoDB. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class MongoClientContractTest implements LockCancellationContract {
    /** Warms up, because a JVM's first calls take longer than the tests' leases last. */
    @BeforeAll
    static void warm() {
        try (MongoFixture fixture = new MongoFixture()) {
            MongoFixture.get(
                    untilAnswered(fixture.backend.tryAcquire(MongoFixture.command("warm", MongoFixture.holder()))));
        }
    }

    @Override
    public LockBackend backend() {
        return MongoLockBackend.create(MongoServer.shared().connectionString());
    }
}
