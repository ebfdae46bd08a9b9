package io.reactivelock.dynamodb;

import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.DelegatingLockBackend;
import java.util.Objects;
import reactor.core.scheduler.Schedulers;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/**
 * A lock backend for Amazon DynamoDB, with one item per lock.
 *
 * <pre>{@code
 * DynamoLockBackend backend = DynamoLockBackend.create(DynamoDbAsyncClient.create(), "locks");
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>The table needs the string partition key {@code name}, no sort key and no time to live. Never delete the items of
 * free locks: they keep the fencing tokens rising.
 *
 * <p>Conditional writes and strongly consistent reads grant no lock twice ({@link Consistency#LINEARIZABLE}). A global
 * table needs multi-Region strong consistency, or two Regions can each grant the lock. Use a fencing guard in any case,
 * because a holder can pause before it writes.
 *
 * <p>Waiters poll, and each poll is a billed read. A client that finds a held lock reads it again to learn its age;
 * see {@link RecordLockBackend}.
 *
 * <p>Thread-safe. The backend does not close the SDK's client. See {@code docs/stores/records.md}.
 */
public final class DynamoLockBackend extends DelegatingLockBackend {
    private final DynamoRecordStore store;

    private DynamoLockBackend(DynamoRecordStore store, boolean trustRecordAge) {
        super(new RecordLockBackend(store, Consistency.LINEARIZABLE, trustRecordAge));
        this.store = store;
    }

    /**
     * Creates a backend on an existing table. Each attempt of a request times out after 5 s, unless the client has an
     * {@code apiCallAttemptTimeout}.
     *
     * @param client a client with the permissions {@code dynamodb:GetItem} and {@code dynamodb:PutItem}; any retry
     *     policy is safe. The backend does not close it
     * @param table the name or ARN of the table
     * @return the backend
     */
    public static DynamoLockBackend create(DynamoDbAsyncClient client, String table) {
        Objects.requireNonNull(client, "client");
        Objects.requireNonNull(table, "table");
        return new DynamoLockBackend(new DynamoRecordStore(client, table, Schedulers.parallel()), true);
    }

    /**
     * Sets whether the timestamps of a record can prove that it has expired; see {@link RecordLockBackend}.
     *
     * @param value true by default. With false, clock skew never makes the backend take a held lock, but a process
     *     that tries once cannot take an expired one
     * @return a new backend on the same client, to use instead of this one
     */
    public DynamoLockBackend trustRecordAge(boolean value) {
        return new DynamoLockBackend(store, value);
    }
}
