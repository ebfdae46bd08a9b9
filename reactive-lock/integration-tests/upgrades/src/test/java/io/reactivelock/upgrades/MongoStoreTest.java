package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoDatabase;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.upgrades.application.MongoApplication;
import java.util.List;
import java.util.Set;
import org.bson.Document;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A row is a database, a collection, and a document in extended JSON, which keeps the types. */
@DisplayName("MongoDB across releases")
@Tag("nightly")
class MongoStoreTest extends StoreContract<MongoApplication> {
    @RegisterExtension
    static final MongoExtension MONGO = new MongoExtension();

    private static final Set<String> SYSTEM_DATABASES = Set.of("admin", "config", "local");
    private static final JsonWriterSettings JSON =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();

    private MongoReplicaSet server;
    private MongoClient client;

    MongoStoreTest() {
        super("mongodb", MongoApplication.class, "reactive-lock-mongodb", "fencing-guard-mongodb");
    }

    @BeforeAll
    void start() {
        server = MongoReplicaSet.start(1);
        client = MongoClients.create(connectionString());
    }

    @AfterAll
    void stop() {
        client.close();
        server.close();
    }

    private String connectionString() {
        return server.connectionString()
                + "&w=majority&serverSelectionTimeoutMS=%1$s&connectTimeoutMS=%1$s&socketTimeoutMS=%1$s"
                        .formatted(PATIENCE.toMillis());
    }

    private Flux<MongoDatabase> databases() {
        return Flux.from(client.listDatabaseNames())
                .filter(name -> !SYSTEM_DATABASES.contains(name))
                .map(client::getDatabase);
    }

    @Override
    List<String> emptyStore() {
        await(databases().concatMap(MongoDatabase::drop).then());
        return List.of(connectionString());
    }

    @Override
    List<List<String>> rows() {
        return await(databases().concatMap(MongoStoreTest::rowsOf).collectList());
    }

    private static Flux<List<String>> rowsOf(MongoDatabase database) {
        return Flux.from(database.listCollectionNames())
                .concatMap(name -> Flux.from(database.getCollection(name).find())
                        .map(document -> List.of(database.getName(), name, document.toJson(JSON))));
    }

    @Override
    void insert(List<String> row) {
        await(Mono.from(
                client.getDatabase(row.get(0)).getCollection(row.get(1)).insertOne(Document.parse(row.get(2)))));
    }
}
