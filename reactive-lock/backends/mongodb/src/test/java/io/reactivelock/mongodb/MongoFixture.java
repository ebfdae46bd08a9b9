package io.reactivelock.mongodb;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;

import com.mongodb.client.model.Filters;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.testservers.MongoServer;
import java.time.Duration;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A backend, and a client to inspect the stored documents. */
final class MongoFixture implements AutoCloseable {
    static final Duration LEASE = Duration.ofMinutes(10);

    final MongoServer server = MongoServer.shared();
    final MongoLockBackend backend = otherBackend();
    private final MongoClient admin = MongoClients.create(server.connectionString());
    private final MongoCollection<Document> locks =
            admin.getDatabase("reactive_lock").getCollection("locks");

    /** Returns a backend with time limits that a busy machine does not reach. */
    static MongoLockBackend otherBackend() {
        String address = MongoServer.shared().connectionString();
        String limits = "serverSelectionTimeoutMS=%1$d&connectTimeoutMS=%1$d&socketTimeoutMS=%1$d"
                .formatted(PATIENCE.toMillis());
        return MongoLockBackend.create(address + (address.contains("?") ? "&" : "?") + limits);
    }

    /** A lock name that no other test uses. */
    static String name() {
        return "test:" + holder();
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    @Nullable
    Document stored(String name) {
        return Mono.from(locks.find(Filters.eq(name)).first()).block(PATIENCE);
    }

    void put(Document document) {
        get(Mono.from(locks.insertOne(document)));
    }

    void delete(String name) {
        get(Mono.from(locks.deleteOne(Filters.eq(name))));
    }

    @Override
    public void close() {
        backend.close().block(PATIENCE);
        admin.close();
    }
}
