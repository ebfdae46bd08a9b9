import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.dynamodb.DynamoFencingGuard;
import java.net.URI;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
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
        client.createTable(it -> it.tableName("stock")
                        .attributeDefinitions(name -> name.attributeName("name").attributeType(ScalarAttributeType.S))
                        .keySchema(name -> name.attributeName("name").keyType(KeyType.HASH))
                        .billingMode(BillingMode.PAY_PER_REQUEST))
                .get();
        client.waiter().waitUntilTableExists(it -> it.tableName("stock")).get();
        DynamoFencingGuard guard = DynamoFencingGuard.create(client, "stock", "name");
        FencingToken token = new FencingToken(7, new Holder(1, 2));
        guard.advance("stock:42", token).then(guard.update("stock:42", token, it -> it.updateExpression("SET units = :units")
                .expressionAttributeValues(Map.of(":units", AttributeValue.fromN("41"))))).block();
        System.out.println("held stock:42");
        System.exit(0);
    }
}
