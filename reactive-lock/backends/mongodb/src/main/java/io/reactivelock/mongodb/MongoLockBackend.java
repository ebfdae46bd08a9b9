package io.reactivelock.mongodb;

import com.mongodb.ConnectionString;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.mongodb.internal.MongoDefaults;
import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockNotes;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import reactor.core.publisher.Mono;

/**
 * A lock backend for MongoDB 5.0 or newer, with one document per lock.
 *
 * <pre>{@code
 * MongoLockBackend backend = MongoLockBackend.create("mongodb://db-1,db-2,db-3/shop?replicaSet=rs0");
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>A majority of the replica set confirms every change, regardless of the client's write concern. A failover
 * therefore grants no lock twice ({@link Consistency#LINEARIZABLE}). Use a fencing guard anyway, because a holder can
 * pause before it writes.
 *
 * <p>Waiters poll. A client that finds a held lock asks the server how long ago it was renewed; see
 * {@link RecordLockBackend}. Never delete the documents of free locks: they keep the fencing tokens rising.
 *
 * <p>Thread-safe. The backend closes only a MongoDB client that it opened. See {@code docs/stores/records.md} for
 * timeouts and permissions.
 */
public final class MongoLockBackend extends DelegatingLockBackend {
    private static final int OPERATION_TIMEOUT_SECONDS = 10;

    private final MongoCollection<Document> records;
    private final LockNotes notes;
    private final Mono<Void> closeClient;

    private MongoLockBackend(MongoCollection<Document> records, Mono<Void> closeClient, boolean trustRecordAge) {
        super(new RecordLockBackend(new MongoRecordStore(records), Consistency.LINEARIZABLE, trustRecordAge));
        this.records = records;
        this.notes = new MongoNotes(records);
        this.closeClient = closeClient;
    }

    /**
     * Creates a backend that opens and closes its own client. Server selection, connecting and replies time out after 5
     * s, unless the connection string sets {@code serverSelectionTimeoutMS}, {@code connectTimeoutMS} or
     * {@code socketTimeoutMS}. With a single address and no {@code replicaSet}, connections are replaced after 5 s
     * ({@code maxLifeTimeMS}), so that the backend follows an address that moves.
     *
     * @param connectionString a MongoDB connection string; locks are stored in the collection {@code locks} of its
     *     database, by default {@code reactive_lock}
     * @return the backend
     * @throws IllegalArgumentException if the connection string is invalid
     */
    public static MongoLockBackend create(String connectionString) {
        ConnectionString parsed = TypedInput.parseAddress(
                connectionString,
                ConnectionString::new,
                "the connection string must be mongodb://user:password@host:port/database?options or its mongodb+srv://"
                        + " form, with valid options. Percent-encode @ : / ? # and % in a password");
        MongoClient client = MongoClients.create(MongoDefaults.settings(parsed).build());
        return new MongoLockBackend(MongoDefaults.locks(client, parsed), MongoDefaults.close(client), true);
    }

    /**
     * Creates a backend on the given collection. An operation times out after 10 s, unless the collection has a
     * {@code timeoutMS}. A client with a single address needs {@code maxLifeTimeMS} to leave a former primary.
     *
     * @param locks a collection for locks only, without a TTL index; the backend does not close its client
     * @return the backend
     */
    public static MongoLockBackend create(MongoCollection<Document> locks) {
        boolean limited = Objects.requireNonNull(locks, "locks").getTimeout(TimeUnit.MILLISECONDS) != null;
        return new MongoLockBackend(
                limited ? locks : locks.withTimeout(OPERATION_TIMEOUT_SECONDS, TimeUnit.SECONDS), Mono.empty(), true);
    }

    /**
     * Sets whether the timestamps of a record can prove that it has expired; see {@link RecordLockBackend}.
     *
     * @param value true by default. With false, clock skew never makes the backend take a held lock, but a process
     *     that tries once cannot take an expired one
     * @return a new backend on the same client, to use instead of this one
     */
    public MongoLockBackend trustRecordAge(boolean value) {
        return new MongoLockBackend(records, closeClient, value);
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(notes);
    }

    /** Closes the backend, and the MongoDB client if the backend opened it. */
    @Override
    public Mono<Void> close() {
        return super.close().then(closeClient);
    }
}
