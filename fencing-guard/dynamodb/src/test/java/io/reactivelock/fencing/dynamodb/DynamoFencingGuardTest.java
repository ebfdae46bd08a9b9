package io.reactivelock.fencing.dynamodb;

import static io.reactivelock.fencing.dynamodb.DynamoTable.TABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

@Tag("full")
@Tag("delayed")
class DynamoFencingGuardTest implements RecordGuardContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private static final Map<String, Duration> LIMITS = new ConcurrentHashMap<>();
    private static final Map<String, Boolean> CONSISTENT_READS = new ConcurrentHashMap<>();

    private static DynamoDbAsyncClient client;
    private static DynamoFencingGuard guard;

    @BeforeAll
    static void connect() {
        client = DynamoTable.client(
                URI.create(OptionalServer.DYNAMODB.address()), it -> it.addExecutionInterceptor(new RequestRecorder()));
        DynamoTable.create(client);
        guard = DynamoFencingGuard.create(client, TABLE, "id");
    }

    @AfterAll
    static void close() {
        client.close();
    }

    @ParameterizedTest
    @CsvSource({"ReplicatedWriteConflictException, UNKNOWN", "ThrottlingException, UNKNOWN", "ValidationException,"})
    @DisplayName(
            "A7: throttling and a conflict between Regions can be retried, and may follow an attempt with an effect")
    void classifiesErrors(String code, Kind kind) {
        Throwable error = DynamoDbException.builder()
                .statusCode(400)
                .awsErrorDetails(AwsErrorDetails.builder()
                        .errorCode(code)
                        .sdkHttpResponse(
                                SdkHttpResponse.builder().statusCode(400).build())
                        .build())
                .build();
        assertThat(guard.kind(error)).isEqualTo(kind);
    }

    @Test
    @DisplayName("G10: a call has a time limit, and the request's own limit wins")
    void limitsCalls() {
        String resource = RecordGuardContract.newResource();
        FencingToken token = RecordGuardContract.token(7);
        guard.advance(resource, token).block(PATIENCE);
        assertThat(LIMITS).containsEntry(resource, Duration.ofSeconds(30));

        guard.update(
                        resource,
                        token,
                        update -> update.updateExpression("REMOVE content")
                                .overrideConfiguration(it -> it.apiCallTimeout(PATIENCE)))
                .block(PATIENCE);
        assertThat(LIMITS).containsEntry(resource, PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"content = :old", "(content = :old)", "(content = :old) OR (attribute_exists(unused))"})
    @DisplayName("E1: an update needs both its own condition and the fence, and its error tells them apart")
    void keepsTheConditionOfAnUpdate(String condition) {
        String resource = RecordGuardContract.newResource();
        FencingToken token = RecordGuardContract.token(7);
        guard.advance(resource, token).then(write(resource, token, "one")).block(PATIENCE);

        assertThatThrownBy(() -> replace(resource, token, condition, "other"))
                .isInstanceOf(ConditionalCheckFailedException.class);
        assertThat(read(resource).block(PATIENCE)).isEqualTo("one");
        replace(resource, token, condition, "one");
        assertThat(read(resource).block(PATIENCE)).isEqualTo("new");

        guard.advance(resource, RecordGuardContract.token(8)).block(PATIENCE);
        assertThatThrownBy(() -> replace(resource, token, condition, "new")).isInstanceOf(StaleTokenException.class);
    }

    @Test
    @DisplayName("E1: a condition cannot close the parenthesis that binds it to the fence")
    void rejectsAnUnbalancedCondition() {
        assertThatThrownBy(() -> replace("item", RecordGuardContract.token(7), "a = :old) OR (b = :old", "one"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("balanced");
    }

    private static void replace(String resource, FencingToken token, String condition, String old) {
        guard.update(
                        resource,
                        token,
                        update -> update.updateExpression("SET content = :new")
                                .conditionExpression(condition)
                                .expressionAttributeValues(
                                        Map.of(":old", AttributeValue.fromS(old), ":new", AttributeValue.fromS("new"))))
                .block(PATIENCE);
    }

    @Test
    void readsAnItemConsistently() {
        String resource = "item:" + UUID.randomUUID();
        assertThat(guard.get(resource).blockOptional(PATIENCE)).isEmpty();
        overwrite(resource, "one").block(PATIENCE);

        assertThat(guard.get(resource).block(PATIENCE)).containsEntry("content", AttributeValue.fromS("one"));
        assertThat(CONSISTENT_READS).containsEntry(resource, true);
    }

    private static final class RequestRecorder implements ExecutionInterceptor {
        @Override
        public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
            if (context.request() instanceof GetItemRequest get) {
                get.key()
                        .values()
                        .forEach(key -> CONSISTENT_READS.put(key.s(), Boolean.TRUE.equals(get.consistentRead())));
            }
            if (context.request() instanceof UpdateItemRequest update) {
                update.overrideConfiguration()
                        .flatMap(it -> it.apiCallTimeout())
                        .ifPresent(limit -> update.key().values().forEach(key -> LIMITS.put(key.s(), limit)));
            }
        }
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(String resource, FencingToken token, String value) {
        return guard.update(
                resource,
                token,
                update -> update.updateExpression("SET content = :content")
                        .expressionAttributeValues(Map.of(":content", AttributeValue.fromS(value))));
    }

    @Override
    public Mono<Void> overwrite(String resource, String value) {
        return Mono.fromFuture(() -> client.updateItem(update -> update.tableName(TABLE)
                        .key(Map.of("id", AttributeValue.fromS(resource)))
                        .updateExpression("SET content = :content")
                        .expressionAttributeValues(Map.of(":content", AttributeValue.fromS(value)))))
                .then();
    }

    @Override
    public Mono<String> read(String resource) {
        return Mono.fromFuture(() -> client.getItem(get ->
                        get.tableName(TABLE).consistentRead(true).key(Map.of("id", AttributeValue.fromS(resource)))))
                .filter(response -> response.item().containsKey("content"))
                .map(response -> response.item().get("content").s());
    }
}
