package io.reactivelock.mongodb;

import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.result.UpdateResult;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import reactor.core.publisher.Mono;

/**
 * Stores each note as a document in the collection of locks. A note's {@code _id} is a document and a lock's is a
 * string, so they cannot collide. Notes expire by the server's clock. Expired documents stay, so the backend needs no
 * permission to delete.
 */
final class MongoNotes implements LockNotes {
    private static final Document END = new Document("$add", List.of("$at", "$keptMillis"));

    private final MongoCollection<Document> notes;

    MongoNotes(MongoCollection<Document> locks) {
        notes = MongoRecordStore.ofMajority(locks);
    }

    @Override
    public Mono<LockNote> read(String name) {
        return Mono.from(notes.find(id(name).append("$expr", new Document("$gt", List.of(END, "$$NOW"))))
                        .maxTime(MongoRecordStore.SERVER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .first())
                .map(note -> new LockNote(
                        note.getLong("token"), note.getDate("since").toInstant(), note.getString("text")))
                .onErrorStop() // G11: a malformed note is not an absent note
                .onErrorMap(e -> MongoErrors.of(name, e));
    }

    /** Tries three cases in order: the same holder's note, an earlier holder's note or none, an expired note. */
    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        Document note = new Document("token", token)
                .append("text", text)
                .append("keptMillis", kept.plusNanos(999_999).toMillis());
        Document next = new Document("$set", note).append("$currentDate", new Document("at", true));
        Document first =
                new Document("$set", note).append("$currentDate", new Document("at", true).append("since", true));
        return update(id(name).append("token", token), next, false)
                .filter(written -> written)
                .switchIfEmpty(update(id(name).append("token", new Document("$lt", token)), first, true))
                .filter(written -> written)
                .switchIfEmpty(update(
                        id(name).append("$expr", new Document("$lte", List.of(END, "$$NOW"))), first, false))
                .onErrorMap(e -> MongoErrors.of(name, e));
    }

    /** @param create whether to insert a missing note; the result is false if a different note exists */
    private Mono<Boolean> update(Document expected, Document change, boolean create) {
        return Mono.from(notes.updateOne(expected, change, new UpdateOptions().upsert(create)))
                .map(MongoNotes::isWritten)
                .onErrorReturn(MongoRecordStore::isThere, false);
    }

    private static boolean isWritten(UpdateResult result) {
        return result.getMatchedCount() > 0 || result.getUpsertedId() != null;
    }

    private static Document id(String name) {
        return new Document("_id", new Document("note", name));
    }
}
