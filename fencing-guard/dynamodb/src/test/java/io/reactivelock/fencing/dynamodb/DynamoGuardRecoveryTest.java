package io.reactivelock.fencing.dynamodb;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static io.reactivelock.fencing.dynamodb.DynamoTable.TABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.fencing.RecordGuardLostReplyContract;
import io.reactivelock.fencing.RecordGuardRestartContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Lost replies and dead connections, on the emulator. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class DynamoGuardRecoveryTest implements RecordGuardLostReplyContract, RecordGuardRestartContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private final URI emulator = URI.create(DYNAMODB.address());
    private final TcpProxy proxy = TcpProxy.to(emulator.getHost(), emulator.getPort());
    private final URI proxied = URI.create("http://" + proxy.host() + ":" + proxy.port());
    private final DynamoDbAsyncClient directClient = DynamoTable.client(emulator, settings -> {});
    private final DynamoFencingGuard direct = DynamoFencingGuard.create(directClient, TABLE, "id");
    private DynamoDbAsyncClient client = DynamoTable.client(proxied, settings -> {});
    private DynamoFencingGuard guard = DynamoFencingGuard.create(client, TABLE, "id");

    @BeforeEach
    void createTable() {
        DynamoTable.create(directClient);
    }

    @AfterEach
    void close() {
        client.close();
        directClient.close();
        proxy.close();
    }

    @Test
    @DisplayName("A12: a client's deprecated retry policy repeats no update either")
    @SuppressWarnings("deprecation")
    void overridesARetryPolicy() {
        client.close();
        client = DynamoTable.client(proxied, settings -> settings.retryPolicy(RetryMode.STANDARD));
        guard = DynamoFencingGuard.create(client, TABLE, "id");

        reportsTheEffectOfAWrite();
    }

    @Test
    @DisplayName("A7: a throttled update is repeated")
    void repeatsAThrottledUpdate() {
        String resource = RecordGuardContract.newResource();
        FencingToken token = RecordGuardContract.token(7);
        direct.advance(resource, token).block(PATIENCE);
        Refusal throttling = Refusal.overHttp(proxy, 400, Map.of("x-amzn-ErrorType", "ThrottlingException"));

        throttling.begin().run();
        try {
            increment(resource, token).block(PATIENCE);
        } finally {
            throttling.end().run();
        }

        assertThat(proxy.accepted()).isEqualTo(2);
        assertThat(count(resource).block(PATIENCE)).isOne();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public RecordFencingGuard direct() {
        return direct;
    }

    @Override
    public Mono<Void> increment(String resource, FencingToken token) {
        return guard.update(
                resource,
                token,
                update -> update.updateExpression("ADD units :one")
                        .expressionAttributeValues(Map.of(":one", AttributeValue.fromN("1"))));
    }

    @Override
    public Mono<Long> count(String resource) {
        return Mono.fromFuture(() -> directClient.getItem(get ->
                        get.tableName(TABLE).consistentRead(true).key(Map.of("id", AttributeValue.fromS(resource)))))
                .mapNotNull(found -> found.item().get("units"))
                .map(units -> Long.parseLong(units.n()));
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(Refusal.overHttp(proxy, 400, Map.of("x-amzn-ErrorType", "AccessDeniedException")));
    }

    /** The emulator would lose its data, so only its connections end. */
    @Override
    public void restartServer() {
        proxy.cut(Cut.RESET);
    }
}
