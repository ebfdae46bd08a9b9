package io.reactivelock.testservers;

import com.mongodb.ConnectionString;
import de.bwaldvogel.mongo.backend.memory.MemoryBackend;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A MongoDB server for tests. It is an existing server that the user configured, or else a {@link MongoReplicaSet} with
 * one member. If {@code mongod} is missing, the emulator mongo-java-server runs in this JVM instead.
 *
 * <p>Needs {@code org.mongodb:mongodb-driver-reactivestreams} on the class path, and
 * {@code de.bwaldvogel:mongo-java-server} for the emulator. Does not need JUnit. Thread-safe.
 */
public final class MongoServer implements AutoCloseable {
    /** System property with the connection string of an existing server for {@link #shared()}. */
    public static final String PROPERTY = "reactivelock.mongodb";

    /** Environment variable with the same meaning as {@link #PROPERTY}. The property takes precedence. */
    public static final String VARIABLE = "REACTIVELOCK_MONGODB";

    /**
     * The server ignores {@code maxTimeMS}, which a healthy operation can reach on a busy machine. The wait for a ticket
     * would still end at that time, so there are tickets for all operations.
     */
    private static final List<String> NO_TIME_LIMITS = List.of(
            "--setParameter=failpoint.maxTimeNeverTimeOut={mode: 'alwaysOn'}",
            "--setParameter=wiredTigerConcurrentReadTransactions=2000",
            "--setParameter=wiredTigerConcurrentWriteTransactions=2000");

    private static @Nullable MongoServer shared;

    private final String connectionString;
    private final String kind;
    private final Runnable close;

    private MongoServer(String connectionString, String kind, Runnable close) {
        this.connectionString = connectionString;
        this.kind = kind;
        this.close = close;
    }

    /**
     * Returns the server shared by all tests of this JVM: the server set in {@link #PROPERTY} or {@link #VARIABLE}, or
     * else one from {@link #start()}. The first call starts the server and prints its description. It stops when the
     * JVM exits.
     *
     * @return the server; do not call its {@link #close()}
     */
    public static synchronized MongoServer shared() {
        if (shared == null) {
            shared = ServerAddress.named(PROPERTY, VARIABLE)
                    .map(named -> new MongoServer(named, "MongoDB, as named", () -> {}))
                    .orElseGet(MongoServer::start);
            if (ReplyDelay.isSet()) {
                shared = shared.delayed();
            }
            System.out.println("Tests use " + shared.description());
        }
        return shared;
    }

    /** The connection is direct, because the driver would otherwise learn the member's own address and use that. */
    private MongoServer delayed() {
        String proxy = ReplyDelay.before(
                new ConnectionString(connectionString).getHosts().get(0));
        // A new connection takes several delayed replies, so the driver opens many at a time, and keeps them.
        return new MongoServer(
                "mongodb://" + proxy + "/?directConnection=true&maxConnecting=100&maxLifeTimeMS=0",
                ReplyDelay.describe(kind),
                close);
    }

    /** {@return a new dedicated server on a free loopback port} It stops when it is closed. */
    public static MongoServer start() {
        if (MongoReplicaSet.missing().isEmpty()) {
            MongoReplicaSet set = MongoReplicaSet.start(1, NO_TIME_LIMITS);
            return new MongoServer(set.connectionString(), "MongoDB", set::close);
        }
        de.bwaldvogel.mongo.MongoServer emulator = new de.bwaldvogel.mongo.MongoServer(new MemoryBackend());
        InetSocketAddress address = emulator.bind();
        return new MongoServer(
                "mongodb://" + address.getHostString() + ":" + address.getPort(),
                "an emulator of MongoDB",
                emulator::shutdownNow);
    }

    /** {@return the driver's connection string} */
    public String connectionString() {
        return connectionString;
    }

    /** {@return a readable description with the kind of server and its address} */
    public String description() {
        return kind + ", " + connectionString;
    }

    /** Stops a server that {@link #start()} returned. Idempotent. */
    @Override
    public void close() {
        close.run();
    }
}
