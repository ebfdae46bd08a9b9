package io.reactivelock.mongodb;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoWriteException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.Holder;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordAge;
import io.reactivelock.record.RecordListing;
import io.reactivelock.record.RecordStore;
import io.reactivelock.spi.WriteAccess;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Stores one document per lock. Reads and writes use the majority concern, regardless of the client (B1, D3). */
final class MongoRecordStore implements RecordStore {
    static final long SERVER_TIMEOUT_SECONDS = 5;

    /** Requires the journal: a replica set can be configured to confirm from memory, which a crash would undo. */
    private static final WriteConcern JOURNALED_MAJORITY = WriteConcern.MAJORITY
            .withWTimeout(SERVER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .withJournal(true);

    /** The server replaces an empty timestamp with its time. Older records lack the field. */
    private static final String WRITTEN_AT = "writtenAt";

    /** The writer's time of day, in milliseconds. */
    private static final String SENT_AT = "sentAt";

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
    public Mono<RecordAge> age(String name, LockRecord record) {
        return Mono.from(records.find(document(name, record))
                        .projection(new Document(WRITTEN_AT, true)
                                .append(SENT_AT, true)
                                .append("now", "$$NOW"))
                        .maxTime(SERVER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .first())
                .onErrorMap(e -> MongoErrors.of(name, e))
                .map(dates -> dates.containsKey(WRITTEN_AT)
                        ? Mono.justOrEmpty(age(dates))
                        // dates a record of an earlier release, so that a later process can tell its age
                        : replace(name, record, record).then(Mono.<RecordAge>empty()))
                .defaultIfEmpty(Mono.just(RecordAge.ZERO))
                .flatMap(age -> age);
    }

    /** Returns empty for a server that only imitates MongoDB, and has not filled in a date. */
    private static Optional<RecordAge> age(Document dates) {
        if (dates.get(WRITTEN_AT) instanceof BsonTimestamp written
                && written.getTime() != 0
                && dates.get("now") instanceof Date now
                && dates.get(SENT_AT) instanceof Long sent) {
            Instant endOfSecond = Instant.ofEpochSecond(Integer.toUnsignedLong(written.getTime()) + 1);
            return Optional.of(new RecordAge(
                    Duration.between(endOfSecond, now.toInstant()), Duration.ofMillis(timeOfDay() - sent)));
        }
        return Optional.empty();
    }

    @Override
    public Optional<RecordListing> listing() {
        return Optional.of(new MongoRecordListing(records));
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return write(
                name,
                Mono.from(records.insertOne(dated(name, record)))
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
                Mono.from(records.replaceOne(document(name, expected), dated(name, record)))
                        .map(result -> result.getMatchedCount() > 0));
    }

    private static Document dated(String name, LockRecord record) {
        return document(name, record).append(WRITTEN_AT, new BsonTimestamp()).append(SENT_AT, timeOfDay());
    }

    /** Can only contradict the server's age of a record, and so lengthen a wait. (H20) */
    private static long timeOfDay() {
        return Schedulers.parallel().now(TimeUnit.MILLISECONDS);
    }

    /** Builds the fields of a record. They also serve as the filter of a replacement, in which null matches null. */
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
