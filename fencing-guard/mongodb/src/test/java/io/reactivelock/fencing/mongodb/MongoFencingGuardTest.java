package io.reactivelock.fencing.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.set;

import com.mongodb.client.model.UpdateOptions;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.testservers.MongoServer;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import reactor.core.publisher.Mono;

@Tag("full")
@Tag("delayed")
class MongoFencingGuardTest implements RecordGuardContract {
    private static MongoClient client;
    private static MongoCollection<Document> collection;
    private static MongoFencingGuard guard;

    @BeforeAll
    static void connect() {
        client = MongoClients.create(MongoServer.shared().connectionString());
        collection = client.getDatabase("fencing_guard").getCollection("records");
        guard = MongoFencingGuard.create(collection);
    }

    @AfterAll
    static void close() {
        client.close();
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(String resource, FencingToken token, String value) {
        return guard.update(resource, token, set("value", value));
    }

    @Override
    public Mono<Void> overwrite(String resource, String value) {
        return Mono.from(collection.updateOne(
                        eq("_id", resource), set("value", value), new UpdateOptions().upsert(true)))
                .then();
    }

    @Override
    public Mono<String> read(String resource) {
        return Mono.from(collection.find(eq("_id", resource))).mapNotNull(document -> document.getString("value"));
    }
}
