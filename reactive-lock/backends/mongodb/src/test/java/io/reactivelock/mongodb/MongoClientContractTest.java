package io.reactivelock.mongodb;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the client's contracts on MongoDB. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
@Tag("delayed")
class MongoClientContractTest implements LockCancellationContract {
    @Override
    public LockBackend backend() {
        return MongoFixture.otherBackend();
    }
}
