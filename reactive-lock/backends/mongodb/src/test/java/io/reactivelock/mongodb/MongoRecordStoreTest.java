package io.reactivelock.mongodb;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ReadConcern;
import com.mongodb.WriteConcern;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.Holder;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordAge;
import io.reactivelock.record.RecordListing;
import io.reactivelock.record.RecordStore;
import io.reactivelock.record.RecordStoreContract;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.testservers.MongoServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Uses a client that is configured to read from and write to one member only. */
@Tag("nightly")
class MongoRecordStoreTest implements RecordStoreContract {
    private static final BsonString MAJORITY = new BsonString("majority");

    private final Map<String, BsonDocument> commands = new ConcurrentHashMap<>();

    @AutoClose
    private final MongoClient client = MongoClients.create(MongoClientSettings.builder()
            .applyConnectionString(new ConnectionString(MongoServer.shared().connectionString()))
            .writeConcern(WriteConcern.W1)
            .readConcern(ReadConcern.LOCAL)
            .addCommandListener(new CommandListener() {
                @Override
                public void commandStarted(CommandStartedEvent event) {
                    commands.put(event.getCommandName(), event.getCommand().clone());
                }
            })
            .build());

    private final RecordStore store =
            new MongoRecordStore(client.getDatabase("reactive_lock").getCollection("records"));

    @Override
    public RecordStore store() {
        return store;
    }

    @Test
    @DisplayName("D3: each write and each read needs a majority, regardless of the client's concerns")
    void asksForAMajority() {
        comparesTheWholeRecord();
        assertThat(sent("insert", "writeConcern")).containsEntry("w", MAJORITY).containsEntry("j", BsonBoolean.TRUE);
        assertThat(sent("update", "writeConcern")).containsEntry("w", MAJORITY).containsEntry("j", BsonBoolean.TRUE);
        assertThat(sent("find", "readConcern")).containsEntry("level", MAJORITY);
    }

    @Test
    @DisplayName("G10: operations on the user's collection have a time limit")
    void givesOperationsATimeLimit() {
        MongoLockBackend backend =
                MongoLockBackend.create(client.getDatabase("reactive_lock").getCollection("records"));
        get(untilAnswered(backend.tryAcquire(MongoFixture.command(MongoFixture.name(), holder()))));
        backend.close().block(PATIENCE);
        assertThat(commands.get("insert")).containsKey("maxTimeMS");
    }

    @Test
    @DisplayName("O2: a step reads a limited range of ids, also among free records, notes and foreign documents")
    void listsALimitedRange() {
        String prefix = MongoFixture.name() + ":";
        List<Document> documents = new ArrayList<>();
        for (int i = 0; i < MongoRecordListing.RECORDS_PER_STEP - 1; i++) {
            documents.add(freeRecord(prefix + i));
        }
        documents.add(new Document("_id", prefix + "foreign"));
        documents.add(freeRecord(prefix + "last"));
        documents.add(new Document("_id", new Document("note", prefix)));
        get(Mono.from(client.getDatabase("reactive_lock")
                .getCollection("records")
                .withWriteConcern(WriteConcern.MAJORITY)
                .insertMany(documents)));
        RecordListing listing = store.listing().orElseThrow();

        RecordListing.Page first = get(untilAnswered(listing.list(prefix, null)));
        assertThat(first.records()).hasSize(MongoRecordListing.RECORDS_PER_STEP - 1);
        assertThat(sent("find", "filter")).containsOnlyKeys("_id");
        assertThat(sent("find", "readConcern")).containsEntry("level", MAJORITY);
        assertThat(commands).doesNotContainKey("getMore");

        RecordListing.Page second = get(untilAnswered(listing.list(prefix, first.next())));
        assertThat(second.records()).containsOnlyKeys(prefix + "last");
        assertThat(second.next()).isNull();
        // The greatest character: only the ids of notes follow in the index.
        assertThat(get(untilAnswered(listing.list(Character.toString(Character.MAX_CODE_POINT), null)))
                        .records())
                .isEmpty();
    }

    @Test
    @DisplayName("H20: the server dates each write, and the first question dates a record of an earlier release")
    void datesItsRecords() {
        String name = MongoFixture.name();
        MongoCollection<Document> records =
                MongoRecordStore.ofMajority(client.getDatabase("reactive_lock").getCollection("records"));
        Document old = freeRecord(name);
        get(Mono.from(records.insertOne(old)));
        LockRecord record = get(store.read(name));
        assertThat(get(store.age(name, record).hasElement())).isFalse();
        assertThat(get(store.age(name, record)).byServer()).isLessThan(Duration.ofHours(1));

        get(Mono.from(records.replaceOne(
                new Document("_id", name),
                old.append("writtenAt", new BsonTimestamp(1, 1)).append("sentAt", Long.MAX_VALUE))));
        RecordAge disputed = get(store.age(name, record));
        assertThat(disputed.byServer()).isGreaterThan(Duration.ofDays(1));
        assertThat(disputed.byClients()).isNegative();
        LockRecord next = new LockRecord(3, null, 1, 1, 1, null);
        assertThat(get(store.replace(name, record, next))).isTrue();
        assertThat(get(store.age(name, record))).isEqualTo(RecordAge.ZERO);
        assertThat(get(store.age(name, next)).byServer()).isLessThan(Duration.ofHours(1));
    }

    @Test
    @DisplayName("H20: a first attempt takes an old record only if the backend trusts its age")
    void takesAnOldRecordOnlyWithTrust() {
        String name = MongoFixture.name();
        MongoCollection<Document> records =
                MongoRecordStore.ofMajority(client.getDatabase("reactive_lock").getCollection("records"));
        get(store.create(name, new LockRecord(1, new Holder(1, 1), 1, 1, 600_000, null)));
        Document longAgo = new Document("writtenAt", new BsonTimestamp(1, 1)).append("sentAt", 1L);
        get(Mono.from(records.updateOne(new Document("_id", name), new Document("$set", longAgo))));
        AcquireCommand command = new AcquireCommand(name, new Holder(2, 2), Duration.ofMinutes(10), 0, 1);
        MongoLockBackend trusting = MongoLockBackend.create(records);
        MongoLockBackend wary = MongoLockBackend.create(records).trustRecordAge(false);

        assertThat(get(wary.tryAcquire(command).delayUntil(result -> wary.close())))
                .isInstanceOf(AttemptResult.Busy.class);
        assertThat(get(trusting.tryAcquire(command).delayUntil(result -> trusting.close())))
                .isInstanceOf(AttemptResult.Granted.class);
    }

    private static Document freeRecord(String name) {
        return new Document("_id", name)
                .append("version", 2L)
                .append("token", 1L)
                .append("lastToken", 1L)
                .append("leaseMillis", 1L);
    }

    private BsonDocument sent(String command, String part) {
        return Objects.requireNonNull(commands.get(command), command).getDocument(part);
    }
}
