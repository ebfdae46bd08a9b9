package io.reactivelock.upgrades.application;

import io.reactivelock.FencingToken;
import io.reactivelock.dynamodb.DynamoLockBackend;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.dynamodb.DynamoFencingGuard;
import io.reactivelock.spi.LockBackend;
import java.net.URI;
import java.util.List;
import java.util.Map;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** The address is the endpoint of an emulator, and the prefix of the tables {@code locks} and {@code stock}. */
public final class DynamoApplication implements GuardedApplication {
    private final DynamoDbAsyncClient client;
    private final LockBackend backend;
    private final DynamoFencingGuard guard;

    public DynamoApplication(List<String> address) {
        client = connect(address.get(0));
        backend = DynamoLockBackend.create(client, address.get(1) + "locks");
        guard = DynamoFencingGuard.create(client, address.get(1) + "stock", "name");
    }

    public static DynamoDbAsyncClient connect(String endpoint) {
        return DynamoDbAsyncClient.builder()
                .endpointOverride(URI.create(endpoint))
                .region(Region.EU_CENTRAL_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test")))
                .build();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public FencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(FencingToken token) {
        return guard.update(
                Scenario.RESOURCE,
                token,
                update -> update.updateExpression("SET amount = :amount")
                        .expressionAttributeValues(Map.of(":amount", AttributeValue.fromN("7"))));
    }

    @Override
    public void close() {
        GuardedApplication.super.close();
        client.close();
    }
}
