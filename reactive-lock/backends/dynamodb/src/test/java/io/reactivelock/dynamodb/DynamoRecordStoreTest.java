package io.reactivelock.dynamodb;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordAge;
import io.reactivelock.record.RecordStore;
import io.reactivelock.record.RecordStoreContract;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.test.scheduler.VirtualTimeScheduler;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;

@Tag("nightly")
class DynamoRecordStoreTest implements RecordStoreContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final String name = holder().toString();
    private final LockRecord held = new LockRecord(1, holder(), 1, 1, 30_000, null);

    /** The date of each reply, or null for that of the server. */
    private volatile @Nullable String date;

    private final List<GetItemRequest> reads = new CopyOnWriteArrayList<>();

    @AutoClose
    private final DynamoDbAsyncClient client = DynamoFixture.client(new ExecutionInterceptor() {
        @Override
        public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
            if (context.request() instanceof GetItemRequest read) {
                reads.add(read);
            }
        }

        @Override
        public SdkHttpResponse modifyHttpResponse(Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
            SdkHttpResponse reply = context.httpResponse();
            return date == null
                    ? reply
                    : reply.toBuilder().putHeader("Date", date).build();
        }
    });

    private final RecordStore store = new DynamoRecordStore(client, DynamoFixture.TABLE, time);

    @Override
    public RecordStore store() {
        return store;
    }

    @Test
    @DisplayName("H20: an item's date is not before its write, even if the writer's monotonic clock has stood still")
    void datesAnItemByTheServersClock() {
        date = "Mon, 1 Jan 2001 10:00:00 GMT";
        assertThat(get(store.read(name).hasElement())).isFalse();
        date = "Mon, 1 Jan 2001 11:00:00 GMT";
        assertThat(get(store.create(name, held))).isTrue();
        date = "Mon, 1 Jan 2001 11:01:00 GMT";
        assertThat(get(store.age(name, held))).isEqualTo(new RecordAge(Duration.ofSeconds(59), Duration.ZERO));

        time.advanceTimeBy(Duration.ofSeconds(50));
        LockRecord renewed = new LockRecord(2, held.holder(), 1, 1, 30_000, null);
        assertThat(get(store.replace(name, held, renewed))).isTrue();
        date = "Mon, 1 Jan 2001 11:02:00 GMT";
        time.advanceTimeBy(Duration.ofSeconds(10));
        assertThat(get(store.age(name, renewed)))
                .isEqualTo(new RecordAge(Duration.ofSeconds(8), Duration.ofSeconds(10)));
        assertThat(get(store.age(name, held))).isEqualTo(RecordAge.ZERO);
    }

    @Test
    @DisplayName("H20: the first question dates an item that has no date, as that of an earlier release")
    void datesAnUndatedItem() {
        date = "unreadable";
        assertThat(get(store.create(name, held))).isTrue();

        date = "Mon, 1 Jan 2001 10:00:00 GMT";
        assertThat(get(store.age(name, held).hasElement())).isFalse();
        date = "Mon, 1 Jan 2001 10:01:00 GMT";
        assertThat(get(store.age(name, held))).isEqualTo(new RecordAge(Duration.ofSeconds(59), Duration.ZERO));
    }

    @Test
    @DisplayName("H20: a first attempt takes an old item only if the backend trusts its age")
    void takesAnOldItemOnlyWithTrust() {
        date = "Mon, 1 Jan 2001 10:00:00 GMT";
        get(store.read(name).then(store.create(name, held)));
        date = null;
        AcquireCommand command = new AcquireCommand(name, holder(), Duration.ofMinutes(10), 0, 1);
        DynamoLockBackend trusting = DynamoLockBackend.create(client, DynamoFixture.TABLE);
        DynamoLockBackend wary = trusting.trustRecordAge(false);

        assertThat(get(wary.tryAcquire(command).delayUntil(result -> wary.close())))
                .isInstanceOf(AttemptResult.Busy.class);
        assertThat(get(trusting.tryAcquire(command).delayUntil(result -> trusting.close())))
                .isInstanceOf(AttemptResult.Granted.class);
    }

    @Test
    @DisplayName("D3: each read is strongly consistent")
    void readsConsistently() {
        comparesTheWholeRecord();
        assertThat(reads).isNotEmpty().allMatch(GetItemRequest::consistentRead);
    }
}
