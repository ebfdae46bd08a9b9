package io.reactivelock.dynamodb;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** Runs the client's contracts on DynamoDB. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
@Tag("delayed")
class DynamoClientContractTest implements LockCancellationContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private static DynamoDbAsyncClient client;

    @BeforeAll
    static void open() {
        client = DynamoFixture.client();
    }

    @AfterAll
    static void close() {
        client.close();
    }

    @Override
    public LockBackend backend() {
        return DynamoLockBackend.create(client, DynamoFixture.TABLE);
    }
}
