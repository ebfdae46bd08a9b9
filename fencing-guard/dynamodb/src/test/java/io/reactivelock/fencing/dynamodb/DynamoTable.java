package io.reactivelock.fencing.dynamodb;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;

import java.net.URI;
import java.time.Duration;
import java.util.function.Consumer;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ResourceInUseException;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/** The table of the guarded items, and clients for it. */
final class DynamoTable {
    static final String TABLE = "fencing-guard";

    private DynamoTable() {}

    static DynamoDbAsyncClient client(URI endpoint, Consumer<ClientOverrideConfiguration.Builder> settings) {
        return DynamoDbAsyncClient.builder()
                .httpClientBuilder(
                        NettyNioAsyncHttpClient.builder().connectionAcquisitionTimeout(Duration.ofMinutes(2)))
                .endpointOverride(endpoint)
                .overrideConfiguration(settings)
                .region(Region.EU_CENTRAL_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                .build();
    }

    static void create(DynamoDbAsyncClient client) {
        Mono.fromFuture(() -> client.createTable(table -> table.tableName(TABLE)
                        .billingMode(BillingMode.PAY_PER_REQUEST)
                        .attributeDefinitions(AttributeDefinition.builder()
                                .attributeName("id")
                                .attributeType(ScalarAttributeType.S)
                                .build())
                        .keySchema(KeySchemaElement.builder()
                                .attributeName("id")
                                .keyType(KeyType.HASH)
                                .build())))
                .then()
                .onErrorResume(ResourceInUseException.class, exists -> Mono.empty())
                .then(Mono.fromFuture(() -> client.waiter().waitUntilTableExists(table -> table.tableName(TABLE))))
                .block(PATIENCE);
    }
}
