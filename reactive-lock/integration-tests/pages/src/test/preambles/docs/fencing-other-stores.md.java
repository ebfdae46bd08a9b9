import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobContainerAsyncClient;
import com.mongodb.client.model.Updates;
import com.mongodb.reactivestreams.client.MongoDatabase;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.azureblob.BlobFencingGuard;
import io.reactivelock.fencing.dynamodb.DynamoFencingGuard;
import io.reactivelock.fencing.mongodb.MongoFencingGuard;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import java.util.Map;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

abstract class Preamble {
    LockClient locks;
    StatefulRedisConnection<String, String> connection;
    MongoDatabase database;
    DynamoDbAsyncClient dynamoClient;
    BlobContainerAsyncClient container;

    abstract Mono<Void> upload(String key);
}
