package io.reactivelock.dynamodb;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordAge;
import io.reactivelock.record.RecordStore;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.GetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.PutItemRequest;
import software.amazon.awssdk.services.dynamodb.model.PutItemResponse;

/** Stores one item per lock. */
final class DynamoRecordStore implements RecordStore {
    private static final String KEY = "name";

    /** The servers' time in milliseconds, not before the write was sent. Older records lack it. */
    private static final String WRITTEN_AT = "writtenAt";

    /** The writer's time of day in milliseconds, which can only contradict the servers' age of an item. (H20) */
    private static final String SENT_AT = "sentAt";

    /** After this time, the SDK drops a silent connection and retries on another (G10). */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

    private final DynamoDbAsyncClient client;
    private final String table;
    private final AwsRequestOverrideConfiguration limit;
    private final Scheduler ownClock;
    private final ServerClock clock;

    DynamoRecordStore(DynamoDbAsyncClient client, String table, Scheduler ownClock) {
        this.client = client;
        this.table = table;
        this.ownClock = ownClock;
        this.clock = new ServerClock(ownClock);
        this.limit = AwsRequestOverrideConfiguration.builder()
                .apiCallAttemptTimeout(hasTimeout(client) ? null : ATTEMPT_TIMEOUT)
                .build();
    }

    private static boolean hasTimeout(DynamoDbAsyncClient client) {
        try {
            return client.serviceClientConfiguration()
                    .overrideConfiguration()
                    .apiCallAttemptTimeout()
                    .isPresent();
        } catch (UnsupportedOperationException e) {
            return false; // a wrapped client may hide its configuration
        }
    }

    @Override
    public Mono<LockRecord> read(String name) {
        return get(name).map(found -> LockRecord.decode(name, () -> record(found.item())));
    }

    private Mono<GetItemResponse> get(String name) {
        Map<String, AttributeValue> key = Map.of(KEY, AttributeValue.fromS(name));
        return Mono.fromFuture(() -> client.getItem(get -> get.tableName(table)
                        .key(key)
                        .overrideConfiguration(limit)
                        .consistentRead(true)))
                .as(clock::readFrom)
                .onErrorMap(e -> DynamoErrors.of(name, e))
                .filter(found -> found.hasItem());
    }

    @Override
    public Mono<RecordAge> age(String name, LockRecord record) {
        return get(name).flatMap(found -> {
            if (!record.equals(record(found.item()))) {
                return Mono.just(RecordAge.ZERO);
            }
            return Mono.justOrEmpty(ServerClock.dateOf(found))
                    .flatMap(now -> found.item().containsKey(WRITTEN_AT)
                            ? Mono.just(age(found.item(), now))
                            // dates a record of an earlier release, so that a later process can tell its age
                            : replace(name, record, record).then(Mono.empty()));
        });
    }

    private RecordAge age(Map<String, AttributeValue> item, Instant now) {
        return new RecordAge(
                Duration.between(Instant.ofEpochMilli(number(item, WRITTEN_AT)), now),
                Duration.ofMillis(ownClock.now(TimeUnit.MILLISECONDS) - number(item, SENT_AT)));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return put(
                name,
                record,
                put -> put.conditionExpression("attribute_not_exists(#name)")
                        .expressionAttributeNames(Map.of("#name", KEY)));
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
        return put(name, record, isEqualTo(expected));
    }

    private static Consumer<PutItemRequest.Builder> isEqualTo(LockRecord expected) {
        Map<String, AttributeValue> fields = fields(expected);
        // placeholders, because some field names are reserved words in DynamoDB
        return put -> put.conditionExpression(fields.keySet().stream()
                        .map(field -> "#" + field + " = :" + field)
                        .collect(Collectors.joining(" AND ")))
                .expressionAttributeNames(
                        fields.keySet().stream().collect(Collectors.toMap(field -> "#" + field, field -> field)))
                .expressionAttributeValues(fields.entrySet().stream()
                        .collect(Collectors.toMap(field -> ":" + field.getKey(), Map.Entry::getValue)));
    }

    private Mono<Boolean> put(String name, LockRecord record, Consumer<PutItemRequest.Builder> condition) {
        return Mono.defer(() -> {
            Optional<Instant> date = clock.latestPossible().filter(any -> record.holder() != null);
            return putDated(name, record, date, condition)
                    .flatMap(reply -> date.isPresent() && isTooEarly(date.get(), reply)
                            ? putDated(name, record, clock.latestPossible(), isEqualTo(record))
                                    .onErrorMap(LockBackendException.class, LockBackendException::asUnknown)
                            : Mono.just(reply))
                    .hasElement();
        });
    }

    /** The monotonic clock stops while a machine is suspended, so only the reply proves that a date was right. */
    private static boolean isTooEarly(Instant date, PutItemResponse reply) {
        return ServerClock.dateOf(reply).filter(date.plusSeconds(1)::isBefore).isPresent();
    }

    /** Completes empty if the condition fails. */
    private Mono<PutItemResponse> putDated(
            String name, LockRecord record, Optional<Instant> date, Consumer<PutItemRequest.Builder> condition) {
        Map<String, AttributeValue> item = new HashMap<>(fields(record));
        item.put(KEY, AttributeValue.fromS(name));
        date.ifPresent(time -> item.putAll(
                Map.of(WRITTEN_AT, number(time.toEpochMilli()), SENT_AT, number(ownClock.now(TimeUnit.MILLISECONDS)))));
        return Mono.fromFuture(() -> client.putItem(put -> put.tableName(table)
                        .item(item)
                        .overrideConfiguration(limit)
                        .applyMutation(condition)))
                .as(clock::readFrom)
                .onErrorComplete(ConditionalCheckFailedException.class)
                .onErrorMap(e -> DynamoErrors.of(name, e));
    }

    private static Map<String, AttributeValue> fields(LockRecord record) {
        return new TreeMap<>(Map.of(
                "version", number(record.version()),
                "holder", text(record.holder()),
                "token", number(record.token()),
                "lastToken", number(record.lastToken()),
                "leaseMillis", number(record.leaseMillis()),
                "releasedBy", text(record.releasedBy())));
    }

    private static AttributeValue number(long value) {
        return AttributeValue.fromN(Long.toString(value));
    }

    private static AttributeValue text(@Nullable Holder holder) {
        return holder == null ? AttributeValue.fromNul(true) : AttributeValue.fromS(holder.toString());
    }

    private static LockRecord record(Map<String, AttributeValue> item) {
        return new LockRecord(
                number(item, "version"),
                holder(item, "holder"),
                number(item, "token"),
                number(item, "lastToken"),
                number(item, "leaseMillis"),
                holder(item, "releasedBy"));
    }

    private static long number(Map<String, AttributeValue> item, String field) {
        return Long.parseLong(value(item, field).n());
    }

    private static @Nullable Holder holder(Map<String, AttributeValue> item, String field) {
        AttributeValue value = value(item, field);
        return Boolean.TRUE.equals(value.nul()) ? null : Holder.parse(value.s());
    }

    private static AttributeValue value(Map<String, AttributeValue> item, String field) {
        return Objects.requireNonNull(item.get(field), field);
    }
}
