package io.reactivelock.testservers;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import reactor.core.publisher.Mono;

/**
 * A MongoDB replica set with one process per member, for tests that kill or pause members. No artifact contains
 * MongoDB. Put {@code mongod} on the {@code PATH}, or set its path in {@code REACTIVELOCK_MONGODB_EXECUTABLE}.
 * Otherwise {@link #missing()} returns the reason.
 *
 * <p>Needs {@code org.mongodb:mongodb-driver-reactivestreams} on the class path. Does not need JUnit. Thread-safe.
 */
public final class MongoReplicaSet implements AutoCloseable {
    private static final Executable EXECUTABLE = new Executable("mongod", "mongodb");
    private static final String NAME = "rs0";

    /** Without these settings, a new primary waits ten seconds to catch up from a silent member. */
    private static final Document SETTINGS =
            new Document("heartbeatTimeoutSecs", 1).append("catchUpTimeoutMillis", 500);

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final List<Member> members;

    private record Member(String address, ServerProcess process) {
        static Member start(int port, List<String> flags) throws IOException {
            Path directory = Files.createTempDirectory("reactive-lock-mongodb-");
            Path data = Files.createDirectory(directory.resolve("data"));
            List<String> command = List.of(
                    EXECUTABLE.command(),
                    "--replSet=" + NAME,
                    "--bind_ip=127.0.0.1",
                    "--port=" + port,
                    "--dbpath=" + data,
                    "--oplogSize=64",
                    "--setParameter=enableTestCommands=1",
                    "--wiredTigerCacheSizeGB=0.25",
                    "--setParameter=diagnosticDataCollectionEnabled=false",
                    "--setParameter=oplogNetworkTimeoutBufferSeconds=1");
            ServerProcess process = new ServerProcess(
                    port,
                    directory,
                    Stream.concat(command.stream(), flags.stream()).toList(),
                    Map.of());
            Member member = new Member("127.0.0.1:" + port, process);
            process.await(() -> member.requireData(data));
            return member;
        }

        /** An open port proves nothing, because another process may have taken it first. */
        private void requireData(Path data) throws IOException {
            try {
                String path = ask(new Document("getCmdLineOpts", 1), Duration.ofSeconds(1))
                        .getEmbedded(List.of("parsed", "storage", "dbPath"), "");
                if (!path.equals(data.toString())) {
                    throw new IOException("another server has " + address + ", with its data in " + path);
                }
            } catch (MongoException notYet) {
                throw new IOException(notYet);
            }
        }

        /** Runs a command directly on this member, regardless of its role, with a timeout. */
        Document ask(Document question, Duration patience) {
            ConnectionString direct = new ConnectionString("mongodb://" + address + "/?directConnection=true");
            try (MongoClient client = MongoClients.create(MongoClientSettings.builder()
                    .applyConnectionString(direct)
                    .applyToClusterSettings(
                            cluster -> cluster.serverSelectionTimeout(patience.toMillis(), TimeUnit.MILLISECONDS))
                    .applyToSocketSettings(socket -> socket.readTimeout(patience.toMillis(), TimeUnit.MILLISECONDS))
                    .build())) {
                return Mono.from(client.getDatabase("admin").runCommand(question))
                        .blockOptional()
                        .orElseThrow();
            }
        }

        /** Asks this member to step up. Returns false if it is refused, as when other members have newer data. */
        boolean becomesPrimary() {
            try {
                ask(new Document("replSetStepUp", 1), PATIENCE);
                return true;
            } catch (MongoException refused) {
                return false;
            }
        }

        /** Returns whether this member reports the role: {@code isWritablePrimary} or {@code secondary}. */
        boolean is(String role) {
            try {
                return ask(new Document("hello", 1), Duration.ofSeconds(1)).getBoolean(role);
            } catch (MongoException silent) {
                return false;
            }
        }

        /** Returns whether this member can make a write that the given number of members acknowledge. */
        boolean replicatesTo(int members) {
            Document write = new Document("appendOplogNote", 1)
                    .append("data", new Document("probe", 1))
                    .append("writeConcern", new Document("w", members).append("wtimeout", 1_000));
            try {
                return !ask(write, PATIENCE).containsKey("writeConcernError");
            } catch (MongoException notPrimary) {
                return false;
            }
        }

        void await(String what, BooleanSupplier condition) {
            try {
                process.await(() -> {
                    if (!condition.getAsBoolean()) {
                        throw new IOException("the replica set is not yet " + what);
                    }
                });
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private MongoReplicaSet(List<Member> members) {
        this.members = members;
    }

    /** {@return the reason why {@code mongod} is unavailable, or empty if it is available} */
    public static Optional<String> missing() {
        return EXECUTABLE.missing();
    }

    /**
     * Starts the members on free loopback ports. Returns when one is the primary and the others are secondaries.
     *
     * @param members the number of members, 1 or more
     * @return the replica set; it stops when it is closed or the JVM exits
     * @throws IllegalStateException if {@code mongod} is missing
     */
    public static MongoReplicaSet start(int members) {
        return start(members, List.of());
    }

    /**
     * Starts a replica set whose members get more flags. They must still accept connections without TLS or login.
     *
     * @param members the number of members
     * @param flags flags of {@code mongod}
     * @return the replica set; it stops when it is closed
     */
    public static MongoReplicaSet start(int members, List<String> flags) {
        List<Member> started = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            started.add(Ports.tryUntilFree(port -> Member.start(port, flags)));
        }
        MongoReplicaSet set = new MongoReplicaSet(started);
        set.initiate();
        return set;
    }

    private void initiate() {
        List<Document> hosts = IntStream.range(0, members.size())
                .mapToObj(i ->
                        new Document("_id", i).append("host", members.get(i).address()))
                .toList();
        members.get(0)
                .ask(
                        new Document(
                                "replSetInitiate",
                                new Document("_id", NAME)
                                        .append("members", hosts)
                                        .append("settings", SETTINGS)),
                        PATIENCE);
        Member first = members.get(0);
        first.await("led by a primary", first::becomesPrimary);
        first.await("writable", () -> first.is("isWritablePrimary"));
        // a member can neither follow a primary nor be elected before its initial sync is complete
        members.stream().skip(1).forEach(other -> other.await("in sync", () -> other.is("secondary")));
    }

    /** {@return the driver's connection string, with all members} */
    public String connectionString() {
        return members.stream()
                .map(Member::address)
                .collect(Collectors.joining(",", "mongodb://", "/?replicaSet=" + NAME));
    }

    /** {@return the index of the member that accepts writes, or empty while there is no primary} */
    public OptionalInt primary() {
        return IntStream.range(0, members.size())
                .filter(i -> members.get(i).is("isWritablePrimary"))
                .findFirst();
    }

    /**
     * {@return the index of the primary} Waits until all other members are secondaries and have its latest write. Call
     * this between two faults: a former primary reports the role of a secondary before it rolls back, and cannot be
     * elected if its source stops during the rollback.
     */
    public int awaitPrimary() {
        AtomicInteger found = new AtomicInteger();
        members.get(0).await("stable", () -> {
            boolean followed =
                    members.stream().filter(member -> member.is("secondary")).count() == members.size() - 1;
            found.set(followed ? primary().orElse(-1) : -1);
            return found.get() >= 0 && members.get(found.get()).replicatesTo(members.size());
        });
        return found.get();
    }

    /**
     * Keeps the secondaries out of elections, so that a busy machine cannot move the primary.
     *
     * @param primary the index of the primary
     * @param time the duration of the freeze; zero allows elections again
     */
    public void freezeOthers(int primary, Duration time) {
        IntStream.range(0, members.size())
                .filter(i -> i != primary)
                .forEach(i -> members.get(i).ask(new Document("replSetFreeze", time.toSeconds()), PATIENCE));
    }

    /**
     * Returns the address of one member.
     *
     * @param member the member's index
     * @return host and port
     */
    public InetSocketAddress address(int member) {
        URI address = URI.create("mongodb://" + members.get(member).address());
        return new InetSocketAddress(address.getHost(), address.getPort());
    }

    /**
     * Makes another member the primary, and waits for the election. Without this call, the members notice a silent
     * primary only after ten seconds.
     *
     * @param member the index of the member to exclude
     */
    public void electAnother(int member) {
        List<Member> others = new ArrayList<>(members);
        others.remove(member);
        others.get(0).await("led by a primary", () -> others.stream().anyMatch(Member::becomesPrimary));
    }

    /**
     * Kills a member like {@code kill -9}, and waits until it has exited. Idempotent.
     *
     * @param member the member's index
     */
    public void kill(int member) {
        members.get(member).process().kill();
    }

    /**
     * Restarts a member with the same port and data, after a {@link #kill} if it is running. Returns when it accepts
     * connections.
     *
     * @param member the member's index
     */
    public void restart(int member) {
        members.get(member).process().restart();
    }

    /**
     * Suspends a member's process. While suspended, it notices neither the passing time nor an election.
     *
     * @param member the member's index
     */
    public void pause(int member) {
        members.get(member).process().signal("STOP");
    }

    /**
     * Resumes a member after a {@link #pause}.
     *
     * @param member the member's index
     */
    public void resume(int member) {
        members.get(member).process().signal("CONT");
    }

    /** Stops all members and deletes their data. Idempotent. */
    @Override
    public void close() {
        members.forEach(member -> member.process().close());
    }
}
