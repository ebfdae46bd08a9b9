package io.reactivelock.mongodb;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoWriteException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.Holder;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordListing;
import io.reactivelock.record.RecordStore;
import io.reactivelock.spi.WriteAccess;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Stores one document per lock. Reads and writes use the majority concern, regardless of the client (B1, D3). */
final class MongoRecordStore implements RecordStore {
    static final long SERVER_TIMEOUT_SECONDS = 5;

    /** Requires the journal: a replica set can be configured to confirm from memory, which a crash would undo. */
    private static final WriteConcern JOURNALED_MAJORITY = WriteConcern.MAJORITY
            .withWTimeout(SERVER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .withJournal(true);

    private final MongoCollection<Document> records;
    private final WriteAccess access = new WriteAccess(MongoErrors::isDenial);

    MongoRecordStore(MongoCollection<Document> records) {
        this.records = ofMajority(records);
    }

    static MongoCollection<Document> ofMajority(MongoCollection<Document> collection) {
        return collection
                .withWriteConcern(JOURNALED_MAJORITY)
                .withReadConcern(ReadConcern.MAJORITY)
                .withReadPreference(ReadPreference.primary());
    }

    @Override
    public Mono<LockRecord> read(String name) {
        return Mono.from(records.find(new Document("_id", name))
                        .maxTime(SERVER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .first())
                .onErrorMap(e -> MongoErrors.of(name, e))
                .map(document -> decode(name, document));
    }

    @Override
    public Optional<RecordListing> listing() {
        return Optional.of(new MongoRecordListing(records));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return write(
                name,
                Mono.from(records.insertOne(document(name, record)))
                        .map(inserted -> true)
                        .onErrorReturn(MongoRecordStore::isThere, false));
    }

    private Mono<Boolean> write(String name, Mono<Boolean> request) {
        return access.observe(request, denial -> MongoErrors.of(name, denial).asUnknown())
                .onErrorMap(e -> MongoErrors.of(name, e));
    }

    static boolean isThere(Throwable error) {
        return error instanceof MongoWriteException refused
                && refused.getError().getCategory() == ErrorCategory.DUPLICATE_KEY;
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
        return write(
                name,
                Mono.from(records.replaceOne(document(name, expected), document(name, record)))
                        .map(result -> result.getMatchedCount() > 0));
    }

    /** Builds the stored document. It also serves as the filter of a replacement, in which null matches null. */
    private static Document document(String name, LockRecord record) {
        return new Document("_id", name)
                .append("version", record.version())
                .append("holder", text(record.holder()))
                .append("token", record.token())
                .append("lastToken", record.lastToken())
                .append("leaseMillis", record.leaseMillis())
                .append("releasedBy", text(record.releasedBy()));
    }

    static LockRecord decode(String name, Document document) {
        return LockRecord.decode(name, () -> record(document));
    }

    private static LockRecord record(Document document) {
        return new LockRecord(
                number(document, "version"),
                holder(document, "holder"),
                number(document, "token"),
                number(document, "lastToken"),
                number(document, "leaseMillis"),
                holder(document, "releasedBy"));
    }

    private static long number(Document document, String field) {
        return Objects.requireNonNull(document.getLong(field), field);
    }

    private static @Nullable Holder holder(Document document, String field) {
        String text = document.getString(field);
        return text == null ? null : Holder.parse(text);
    }

    private static @Nullable String text(@Nullable Holder holder) {
        return holder == null ? null : holder.toString();
    }
}
