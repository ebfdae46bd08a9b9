package io.reactivelock.mongodb.internal;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.connection.ClusterConnectionMode;
import com.mongodb.connection.ClusterSettings;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoCollection;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The client's limits and the collection of the locks, for a connection string that does not set them. */
public final class MongoDefaults {
    private static final String DATABASE = "reactive_lock";
    private static final String COLLECTION = "locks";
    private static final int TIMEOUT_SECONDS = 5;

    private MongoDefaults() {}

    public static MongoClientSettings.Builder settings(ConnectionString address) {
        return MongoClientSettings.builder()
                .applyToClusterSettings(cluster -> cluster.serverSelectionTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                .applyToSocketSettings(socket -> socket.connectTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .readTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                .applyToConnectionPoolSettings(
                        pool -> pool.maxConnectionLifeTime(connectionLifeSeconds(address), TimeUnit.SECONDS))
                .applyConnectionString(address);
    }

    public static MongoCollection<Document> locks(MongoClient client, ConnectionString address) {
        String database = Objects.requireNonNullElse(address.getDatabase(), DATABASE);
        return client.getDatabase(database).getCollection(COLLECTION);
    }

    /**
     * Without discovery, the driver keeps its connections to a former primary. That server still answers reads, so a
     * waiter would see no error to react to. Zero means no limit. (G10)
     */
    private static int connectionLifeSeconds(ConnectionString address) {
        ClusterSettings cluster =
                ClusterSettings.builder().applyConnectionString(address).build();
        return cluster.getMode() == ClusterConnectionMode.SINGLE ? TIMEOUT_SECONDS : 0;
    }

    /** Closes a client on another thread. The driver waits for the server, and would deadlock on one of its own. */
    public static Mono<Void> close(MongoClient client) {
        return Mono.<Void>fromRunnable(client::close).subscribeOn(Schedulers.boundedElastic());
    }
}
