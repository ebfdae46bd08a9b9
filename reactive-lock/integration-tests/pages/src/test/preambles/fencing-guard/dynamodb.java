import io.reactivelock.*;
import io.reactivelock.fencing.dynamodb.DynamoFencingGuard;
import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

abstract class Preamble {
    DynamoDbAsyncClient client;
    LockClient locks;
}
