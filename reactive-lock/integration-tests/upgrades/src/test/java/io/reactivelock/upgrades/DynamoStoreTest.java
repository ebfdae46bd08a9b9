package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.upgrades.application.DynamoApplication;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/** A row is a table, and then {@code name:type:value} for each attribute of an item. */
@DisplayName("An emulator of DynamoDB across releases")
@Tag("nightly")
class DynamoStoreTest extends StoreContract<DynamoApplication> {
    @RegisterExtension
    static final OptionalServerExtension EMULATOR = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private static final List<String> TABLES = List.of("locks", "stock");

    private DynamoDbAsyncClient client;
    private String prefix;

    DynamoStoreTest() {
        super("dynamodb", DynamoApplication.class, "reactive-lock-dynamodb", "fencing-guard-dynamodb");
    }

    @BeforeAll
    void connect() {
        client = DynamoApplication.connect(EMULATOR.address());
    }

    @AfterAll
    void disconnect() {
        client.close();
    }

    @Override
    List<String> emptyStore() {
        prefix = UUID.randomUUID() + "-";
        TABLES.forEach(table -> createTable(prefix + table));
        return List.of(EMULATOR.address(), prefix);
    }

    private void createTable(String name) {
        AttributeDefinition attribute = AttributeDefinition.builder()
                .attributeName("name")
                .attributeType(ScalarAttributeType.S)
                .build();
        KeySchemaElement key = KeySchemaElement.builder()
                .attributeName("name")
                .keyType(KeyType.HASH)
                .build();
        await(Mono.fromFuture(client.createTable(table -> table.tableName(name)
                .attributeDefinitions(attribute)
                .keySchema(key)
                .billingMode(BillingMode.PAY_PER_REQUEST))));
        // The SDK's waiter pauses for 20 seconds between two checks.
        await(Mono.fromFuture(() -> client.describeTable(table -> table.tableName(name)))
                .filter(reply -> reply.table().tableStatusAsString().equals("ACTIVE"))
                .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(50))));
    }

    @Override
    List<List<String>> rows() {
        List<List<String>> rows = new ArrayList<>();
        for (String table : TABLES) {
            var reply = await(Mono.fromFuture(
                    client.scan(scan -> scan.tableName(prefix + table).consistentRead(true))));
            for (Map<String, AttributeValue> item : reply.items()) {
                List<String> row = new ArrayList<>(List.of(table));
                new TreeMap<>(item).forEach((name, value) -> row.add(name + ":" + value.type() + ":" + text(value)));
                rows.add(row);
            }
        }
        return rows;
    }

    @Override
    void insert(List<String> row) {
        Map<String, AttributeValue> item = row.stream()
                .skip(1)
                .map(cell -> cell.split(":", 3))
                .collect(Collectors.toMap(cell -> cell[0], cell -> value(cell[1], cell[2])));
        await(Mono.fromFuture(
                client.putItem(put -> put.tableName(prefix + row.get(0)).item(item))));
    }

    private static String text(AttributeValue value) {
        return switch (value.type()) {
            case S -> value.s();
            case N -> value.n();
            case NUL -> "";
            default -> throw new IllegalArgumentException("No text form for " + value);
        };
    }

    private static AttributeValue value(String type, String text) {
        return switch (type) {
            case "S" -> AttributeValue.fromS(text);
            case "N" -> AttributeValue.fromN(text);
            case "NUL" -> AttributeValue.fromNul(true);
            default -> throw new IllegalArgumentException("No text form for the type " + type);
        };
    }
}
