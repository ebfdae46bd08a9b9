package io.reactivelock.fencing.dynamodb;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.RecordFencingGuard;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

/**
 * A fencing guard that rejects writes of stale holders to a DynamoDB item. The resource is the item's partition key, a
 * string; the table must have no sort key. The attributes {@code fence} and {@code fence_holder} store the fence, and
 * are the condition of every update.
 *
 * <pre>{@code
 * DynamoFencingGuard guard = DynamoFencingGuard.create(client, "stock", "sku");
 * guard.withLock(locks, LockRequest.of("item:42"), lease -> guard.get()
 *                 .map(item -> Long.parseLong(item.get("units").n()) - 1)
 *                 .flatMap(left -> guard.update(update -> update
 *                         .updateExpression("SET units = :left")
 *                         .expressionAttributeValues(Map.of(":left", AttributeValue.fromN(left.toString()))))))
 *         .block();
 * }</pre>
 *
 * <p>An update has at most one effect: the SDK repeats it only if it was throttled or never sent. After a lost reply or
 * a server error, its outcome is unknown. A call times out after 30 s with an unknown outcome, unless the client or the
 * request has an {@code apiCallTimeout}.
 *
 * <p>A global table needs multi-Region strong consistency; otherwise the last writer wins. The first advance creates a
 * missing item. Deleting an item deletes its fence.
 *
 * <p>Thread-safe. The guard does not close the client. See {@code docs/fencing-other-stores.md}.
 */
public final class DynamoFencingGuard extends RecordFencingGuard {
    private static final String FENCE = "fence";
    private static final String HOLDER = "fence_holder";
    private static final String HAS_FENCE = "fence = :fence AND fence_holder = :fence_holder";
    private static final AwsRequestOverrideConfiguration NO_OVERRIDES =
            AwsRequestOverrideConfiguration.builder().build();
    private static final String REGION_CONFLICT = "ReplicatedWriteConflictException";

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final DynamoDbAsyncClient client;
    private final String table;
    private final String key;
    private final boolean clientHasTimeout;
    private final SingleEffect singleEffect = new SingleEffect();

    private DynamoFencingGuard(DynamoDbAsyncClient client, String table, String key, FencingGuardOptions options) {
        super(options);
        this.client = Objects.requireNonNull(client, "client");
        this.table = Objects.requireNonNull(table, "table");
        this.key = Objects.requireNonNull(key, "key");
        this.clientHasTimeout = hasTimeout(client);
    }

    private static boolean hasTimeout(DynamoDbAsyncClient client) {
        try {
            return client.serviceClientConfiguration()
                    .overrideConfiguration()
                    .apiCallTimeout()
                    .isPresent();
        } catch (UnsupportedOperationException e) {
            return false; // a wrapped client may hide its configuration
        }
    }

    /**
     * Creates a guard with default options.
     *
     * @param client the SDK's client; the guard does not close it
     * @param table the table of the guarded items
     * @param key the name of the partition key
     * @return the guard
     */
    public static DynamoFencingGuard create(DynamoDbAsyncClient client, String table, String key) {
        return create(client, table, key, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard with the given options.
     *
     * @param client the SDK's client; the guard does not close it
     * @param table the table of the guarded items
     * @param key the name of the partition key
     * @param options the number of grants that {@code withLock} tries, and the observer; the timeouts are ignored
     * @return the guard
     */
    public static DynamoFencingGuard create(
            DynamoDbAsyncClient client, String table, String key, FencingGuardOptions options) {
        return new DynamoFencingGuard(client, table, key, options);
    }

    /**
     * Reads an item with strong consistency, so that a holder that has advanced sees all writes of earlier holders. The
     * SDK's default read can miss them. The call checks no token, and errors of the SDK pass through.
     *
     * @param resource the value of the item's partition key
     * @return the item's attributes, including those of the fence, or empty if there is no item
     */
    public Mono<Map<String, AttributeValue>> get(String resource) {
        Objects.requireNonNull(resource, "resource");
        return Mono.fromFuture(() -> client.getItem(request -> request.tableName(table)
                        .key(Map.of(key, AttributeValue.fromS(resource)))
                        .overrideConfiguration(limited(NO_OVERRIDES))
                        .consistentRead(true)))
                .mapNotNull(response -> response.item().isEmpty() ? null : response.item());
    }

    /**
     * Calls {@link #get(String)} with the name of the lease in the Reactor Context.
     *
     * @return the item's attributes, including those of the fence, or empty if there is no item
     */
    public Mono<Map<String, AttributeValue>> get() {
        return withCurrentLease(lease -> get(lease.name()));
    }

    /**
     * Updates the item if its fence matches the token. The holder must have advanced. If the fence matches and the
     * update's own condition does not, the call fails with {@link ConditionalCheckFailedException}.
     *
     * @param resource the value of the item's partition key
     * @param token the lease's fencing token
     * @param update builds the update, which must not change the fence; the guard overwrites table and key
     * @return a Mono that completes when the item is written
     */
    public Mono<Void> update(String resource, FencingToken token, UnaryOperator<UpdateItemRequest.Builder> update) {
        return guarded(
                resource,
                token,
                Mono.defer(() -> write(
                        resource,
                        StoredFence.of(token),
                        update.apply(UpdateItemRequest.builder()).build())));
    }

    private Mono<Void> write(String resource, StoredFence fence, UpdateItemRequest wanted) {
        String condition = wanted.conditionExpression();
        UpdateItemRequest once = wanted.toBuilder()
                .conditionExpression(condition == null ? HAS_FENCE : HAS_FENCE + " AND " + enclosed(condition))
                .overrideConfiguration(wanted.overrideConfiguration().orElse(NO_OVERRIDES).toBuilder()
                        .addPlugin(singleEffect)
                        .build())
                .build();
        return send(resource, fence, once)
                .onErrorResume(
                        ConditionalCheckFailedException.class,
                        e -> condition == null
                                ? refused()
                                : read(resource)
                                        .filter(fence::equals)
                                        .hasElement()
                                        .flatMap(own -> own ? Mono.error(e) : refused()));
    }

    /** Returns the condition in one pair of parentheses, because DynamoDB rejects a redundant pair. */
    private static String enclosed(String condition) {
        String text = condition.strip();
        boolean enclosed = text.startsWith("(");
        int depth = 0;
        for (int i = 0; i < text.length() && depth >= 0; i++) {
            depth += text.charAt(i) == '(' ? 1 : text.charAt(i) == ')' ? -1 : 0;
            enclosed &= depth > 0 || i == text.length() - 1;
        }
        if (depth != 0) {
            throw new IllegalArgumentException("conditionExpression must have balanced parentheses, but was '"
                    + FencingGuardException.excerpt(condition) + "'");
        }
        return enclosed ? text : "(" + text + ")";
    }

    /**
     * Calls {@link #update(String, FencingToken, UnaryOperator)} with the lease in the Reactor Context.
     *
     * @param update builds the update, which must not change the fence; the guard overwrites table and key
     * @return a Mono that completes when the item is written
     */
    public Mono<Void> update(UnaryOperator<UpdateItemRequest.Builder> update) {
        return withCurrentLease(lease -> update(lease.name(), lease.token(), update));
    }

    @Override
    protected Mono<Void> raise(String resource, FencingToken token) {
        return store(resource, StoredFence.of(token), "attribute_not_exists(fence) OR fence < :fence OR " + HAS_FENCE);
    }

    /** A comparison with a missing attribute is false, so the update creates no item. */
    @Override
    protected Mono<Void> replaceFence(String resource, StoredFence fence) {
        return store(resource, fence, "fence <= :fence");
    }

    private Mono<Void> store(String resource, StoredFence fence, String condition) {
        UpdateItemRequest request = UpdateItemRequest.builder()
                .updateExpression("SET fence = :fence, fence_holder = :fence_holder")
                .conditionExpression(condition)
                .build();
        return send(resource, fence, request).onErrorResume(ConditionalCheckFailedException.class, e -> refused());
    }

    private Mono<Void> send(String resource, StoredFence fence, UpdateItemRequest wanted) {
        Map<String, AttributeValue> values = new HashMap<>(wanted.expressionAttributeValues());
        values.put(":fence", AttributeValue.fromN(String.valueOf(fence.token())));
        values.put(":fence_holder", AttributeValue.fromS(fence.holder()));
        UpdateItemRequest fenced = wanted.toBuilder()
                .tableName(table)
                .key(Map.of(key, AttributeValue.fromS(resource)))
                .expressionAttributeValues(values)
                .overrideConfiguration(limited(wanted.overrideConfiguration().orElse(NO_OVERRIDES)))
                .build();
        return Mono.fromFuture(() -> client.updateItem(fenced)).then();
    }

    @Override
    protected Mono<StoredFence> read(String resource) {
        return get(resource).mapNotNull(DynamoFencingGuard::fence);
    }

    private AwsRequestOverrideConfiguration limited(AwsRequestOverrideConfiguration request) {
        return clientHasTimeout || request.apiCallTimeout().isPresent()
                ? request
                : request.toBuilder().apiCallTimeout(CALL_TIMEOUT).build();
    }

    private static @Nullable StoredFence fence(Map<String, AttributeValue> item) {
        AttributeValue fence = item.get(FENCE);
        AttributeValue holder = item.get(HOLDER);
        return fence == null || holder == null ? null : new StoredFence(Long.parseLong(fence.n()), holder.s());
    }

    /** The SDK reports its last attempt. An earlier attempt may have had an effect, even if the last was throttled. */
    @Override
    protected @Nullable Kind kind(Throwable failure) {
        if (failure instanceof ConditionalCheckFailedException) {
            return null; // the condition of an update, which is never repeated after an effect
        }
        if (failure instanceof DynamoDbException answer) {
            boolean repeated = Objects.requireNonNullElse(answer.numAttempts(), 1) > 1;
            boolean conflict = answer.awsErrorDetails() != null
                    && REGION_CONFLICT.equals(answer.awsErrorDetails().errorCode());
            return answer.statusCode() >= 500 || answer.isThrottlingException() || conflict || repeated
                    ? Kind.UNKNOWN
                    : null;
        }
        return failure instanceof SdkClientException ? Kind.UNKNOWN : null;
    }
}
