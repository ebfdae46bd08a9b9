package io.reactivelock.dynamodb;

import static io.reactivelock.Waiting.PATIENCE;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.ReplyDelay;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ResourceInUseException;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/** A client of the shared server, and the table. */
final class DynamoFixture {
    static final Duration LEASE = Duration.ofSeconds(30);
    static final String TABLE = "reactive-lock-tests";

    /**
     * Has no leak detection. The SDK can leak the reply to a cancelled request (aws/aws-sdk-java-v2#1267), and its API
     * gives the backend no buffer to release.
     */
    private static final ByteBufAllocator UNTRACKED = new UnpooledByteBufAllocator(false, true);

    private DynamoFixture() {}

    /** Uses dummy credentials for an emulator, and this machine's credentials for a real server. */
    static DynamoDbAsyncClient client(
            URI endpoint, @Nullable Duration attemptTimeout, ExecutionInterceptor... interceptors) {
        // Concurrent tests share these connections, and queue for them when replies are slow.
        return client(endpoint, attemptTimeout, ReplyDelay.rounds(64, 256), interceptors);
    }

    static DynamoDbAsyncClient client(
            URI endpoint, @Nullable Duration attemptTimeout, int connections, ExecutionInterceptor... interceptors) {
        AwsCredentialsProvider credentials = "https".equals(endpoint.getScheme())
                ? DefaultCredentialsProvider.builder().build()
                : StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test"));
        return DynamoDbAsyncClient.builder()
                .endpointOverride(endpoint)
                .region(Region.EU_CENTRAL_1)
                .credentialsProvider(credentials)
                .httpClientBuilder(NettyNioAsyncHttpClient.builder()
                        .putChannelOption(ChannelOption.ALLOCATOR, UNTRACKED)
                        .maxConcurrency(connections)
                        .connectionTimeout(PATIENCE)
                        .readTimeout(PATIENCE)
                        .connectionAcquisitionTimeout(PATIENCE))
                .overrideConfiguration(
                        it -> it.apiCallAttemptTimeout(attemptTimeout).executionInterceptors(List.of(interceptors)))
                .build();
    }

    /** Returns a client of the shared server, after creating the table if necessary. */
    static DynamoDbAsyncClient client(ExecutionInterceptor... interceptors) {
        DynamoDbAsyncClient client = client(URI.create(OptionalServer.DYNAMODB.address()), PATIENCE, interceptors);
        Mono.fromFuture(client.createTable(table -> table.tableName(TABLE)
                        .attributeDefinitions(AttributeDefinition.builder()
                                .attributeName("name")
                                .attributeType(ScalarAttributeType.S)
                                .build())
                        .keySchema(KeySchemaElement.builder()
                                .attributeName("name")
                                .keyType(KeyType.HASH)
                                .build())
                        .billingMode(BillingMode.PAY_PER_REQUEST)))
                .onErrorResume(ResourceInUseException.class, e -> Mono.empty())
                .then(Mono.fromFuture(() -> client.waiter().waitUntilTableExists(it -> it.tableName(TABLE))))
                .block(PATIENCE);
        return client;
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }
}
