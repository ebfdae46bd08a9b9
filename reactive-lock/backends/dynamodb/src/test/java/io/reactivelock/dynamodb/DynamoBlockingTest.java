package io.reactivelock.dynamodb;

import static io.reactivelock.BackendChecks.assertNothingBlocks;
import static io.reactivelock.dynamodb.DynamoFixture.LEASE;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.net.URI;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class DynamoBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        DynamoFixture.client().close();
        // a fresh client, which has sent no request yet
        try (DynamoDbAsyncClient client = DynamoFixture.client(URI.create(OptionalServer.DYNAMODB.address()), LEASE)) {
            assertNothingBlocks(DynamoLockBackend.create(client, DynamoFixture.TABLE));
        }
    }
}
