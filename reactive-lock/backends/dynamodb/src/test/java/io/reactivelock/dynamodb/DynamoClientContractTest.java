package io.reactivelock.dynamodb;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** Runs the client's contracts on DynamoDB. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class DynamoClientContractTest implements LockCancellationContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private static DynamoDbAsyncClient client;

    /** Warms up, because a JVM's first calls take longer than the tests' leases last. */
    @BeforeAll
    static void open() {
        client = DynamoFixture.client();
        DynamoFixture.get(DynamoLockBackend.create(client, DynamoFixture.TABLE)
                .tryAcquire(DynamoFixture.command("warm", DynamoFixture.holder())));
    }

    @AfterAll
    static void close() {
        client.close();
    }

    /** Long, because the emulator has one thread and is slow when all tests run at once. */
    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(4);
    }

    @Override
    public LockBackend backend() {
        return DynamoLockBackend.create(client, DynamoFixture.TABLE);
    }
}
