import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.dynamodb.DynamoLockBackend;
import java.net.URI;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

class Main {
    public static void main(String[] arguments) throws Exception {
        DynamoDbAsyncClient client = DynamoDbAsyncClient.builder()
                .endpointOverride(URI.create(System.getenv("DYNAMODB")))
                .region(Region.EU_CENTRAL_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test")))
                .build();
        client.createTable(it -> it.tableName("locks")
                        .attributeDefinitions(name -> name.attributeName("name").attributeType(ScalarAttributeType.S))
                        .keySchema(name -> name.attributeName("name").keyType(KeyType.HASH))
                        .billingMode(BillingMode.PAY_PER_REQUEST))
                .get();
        client.waiter().waitUntilTableExists(it -> it.tableName("locks")).get();
        LockClient locks = LockClient.create(DynamoLockBackend.create(client, "locks"));
        locks.connect().block(); // a cold JVM can take longer than a request may
        String done = locks.withLock(LockRequest.of("item:42"), lease -> Mono.just("held " + lease.name()))
                .block();
        System.out.println(done);
        locks.close().block();
        System.exit(0);
    }
}
