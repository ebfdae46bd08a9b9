package io.reactivelock.mongodb;

import com.mongodb.client.model.Collation;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.LockBackendException;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordListing;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Walks the index of {@code _id}. The query has no other condition: a filter for held locks would examine any number of
 * free records in one step (O2). A comparison with a string skips the notes, whose ids are documents.
 */
final class MongoRecordListing implements RecordListing {
    static final int RECORDS_PER_STEP = 500;

    private static final Logger LOG = Loggers.getLogger(MongoLockBackend.class);
    private static final String ID = "_id";

    /** Only the order of bytes keeps the names of a prefix together, and a collection can have another default. */
    private static final Collation BYTES = Collation.builder().locale("simple").build();

    private final MongoCollection<Document> records;

    MongoRecordListing(MongoCollection<Document> records) {
        this.records = records;
    }

    @Override
    public Mono<Page> list(String prefix, @Nullable String cursor) {
        return Flux.defer(() -> records.find(cursor == null ? Filters.gte(ID, prefix) : Filters.gt(ID, cursor))
                        .sort(Sorts.ascending(ID))
                        .collation(BYTES)
                        .limit(RECORDS_PER_STEP)
                        .batchSize(RECORDS_PER_STEP)
                        .maxTime(MongoRecordStore.SERVER_TIMEOUT_SECONDS, TimeUnit.SECONDS))
                .filter(document -> document.getString(ID).startsWith(prefix))
                .collectList()
                .map(MongoRecordListing::page)
                .onErrorMap(e -> MongoErrors.of(prefix, e));
    }

    private static Page page(List<Document> documents) {
        Map<String, LockRecord> found = new HashMap<>();
        String name = null;
        for (Document document : documents) {
            name = document.getString(ID);
            try {
                found.put(name, MongoRecordStore.decode(name, document));
            } catch (LockBackendException foreign) {
                // One foreign document must not hide all other locks. Inspecting its name reports the error.
                LOG.debug("the list of locks omits a foreign document", foreign);
            }
        }
        return new Page(found, documents.size() == RECORDS_PER_STEP ? name : null);
    }
}
