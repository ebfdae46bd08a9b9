package io.reactivelock.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.record.RecordStore;
import io.reactivelock.record.RecordStoreContract;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;

@Tag("full")
class DynamoRecordStoreTest implements RecordStoreContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private final List<GetItemRequest> reads = new CopyOnWriteArrayList<>();
    private final DynamoDbAsyncClient client = DynamoFixture.client(new ExecutionInterceptor() {
        @Override
        public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
            if (context.request() instanceof GetItemRequest read) {
                reads.add(read);
            }
        }
    });
    private final RecordStore store = new DynamoRecordStore(client, DynamoFixture.TABLE);

    @Override
    public RecordStore store() {
        return store;
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    @DisplayName("D3: each read is strongly consistent")
    void readsConsistently() {
        comparesTheWholeRecord();
        assertThat(reads).isNotEmpty().allMatch(GetItemRequest::consistentRead);
    }
}
