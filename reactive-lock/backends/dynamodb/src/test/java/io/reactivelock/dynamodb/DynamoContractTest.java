package io.reactivelock.dynamodb;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockDirectoryContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
@Tag("delayed")
class DynamoContractTest implements ForeignEntryContract, LockDirectoryContract, ShortLivedProcessContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private static DynamoDbAsyncClient client;
    private static LockBackend backend;

    @BeforeAll
    static void open() {
        client = DynamoFixture.client();
        backend = DynamoLockBackend.create(client, DynamoFixture.TABLE);
    }

    @AfterAll
    static void close() {
        client.close();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return DynamoLockBackend.create(client, DynamoFixture.TABLE);
    }

    /** Returns another application's item, and an item with text in a numeric field. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        AttributeValue name = AttributeValue.fromS(lockName);
        return List.of(
                entry(Map.of("name", name, "order", AttributeValue.fromN("42"))),
                entry(Map.of("name", name, "version", AttributeValue.fromS("one"))));
    }

    private static ForeignEntry entry(Map<String, AttributeValue> item) {
        Map<String, AttributeValue> key = Map.of("name", item.get("name"));
        return new ForeignEntry() {
            @Override
            public void put() {
                client.putItem(put -> put.tableName(DynamoFixture.TABLE).item(item))
                        .join();
            }

            @Override
            public Object read() {
                return client.getItem(get -> get.tableName(DynamoFixture.TABLE).key(key))
                        .join()
                        .item();
            }

            @Override
            public void remove() {
                client.deleteItem(
                                delete -> delete.tableName(DynamoFixture.TABLE).key(key))
                        .join();
            }
        };
    }
}
