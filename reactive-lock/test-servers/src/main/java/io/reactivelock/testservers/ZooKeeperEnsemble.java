package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingCluster;
import org.apache.curator.test.TestingZooKeeperServer;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper ensemble for tests, with one or more servers in this JVM. The servers do not wait for disk syncs.
 *
 * <p>Needs {@code org.apache.zookeeper:zookeeper} and {@code org.apache.curator:curator-test} on the class path. Does
 * not need JUnit. Thread-safe.
 */
public final class ZooKeeperEnsemble implements AutoCloseable {
    /** System property with the connect string of an existing ensemble for {@link #shared()}. */
    public static final String PROPERTY = "reactivelock.zookeeper";

    /** Environment variable with the same meaning as {@link #PROPERTY}. The property takes precedence. */
    public static final String VARIABLE = "REACTIVELOCK_ZOOKEEPER";

    private static final String TICK_MILLIS = "500";

    private static @Nullable ZooKeeperEnsemble shared;

    private final String connectString;
    private final @Nullable TestingCluster cluster;

    private ZooKeeperEnsemble(String connectString, @Nullable TestingCluster cluster) {
        this.connectString = connectString;
        this.cluster = cluster;
    }

    /**
     * Returns the ensemble shared by all tests of this JVM: the ensemble set in {@link #PROPERTY} or {@link #VARIABLE},
     * or else one server in this JVM. The first call starts the server and prints its address. It stops when the JVM
     * exits. An existing ensemble must allow session timeouts of ten minutes.
     *
     * @return the ensemble; do not call its {@link #close()}
     */
    public static synchronized ZooKeeperEnsemble shared() {
        if (shared == null) {
            shared = ServerAddress.named(PROPERTY, VARIABLE)
                    .map(named -> new ZooKeeperEnsemble(named, null))
                    .orElseGet(() -> start(1));
            String description = "ZooKeeper, " + shared.connectString;
            if (ReplyDelay.isSet()) {
                List<String> proxies =
                        shared.members().stream().map(ReplyDelay::before).toList();
                shared = new ZooKeeperEnsemble(String.join(",", proxies), shared.cluster);
                description = ReplyDelay.describe(description);
            }
            System.out.println("Tests use " + description);
        }
        return shared;
    }

    /**
     * Starts a dedicated ensemble on free loopback ports, with a tick time of 500 ms.
     *
     * @param members the number of members, 1 or more
     * @return the ensemble; it stops when it is closed
     */
    public static ZooKeeperEnsemble start(int members) {
        return start(members, Map.of());
    }

    /**
     * Starts a dedicated ensemble with additional settings.
     *
     * @param members the number of members, 1 or more
     * @param settings names and values as in {@code zoo.cfg}; {@code tickTime} defaults to 500
     * @return the ensemble; it stops when it is closed
     */
    public static ZooKeeperEnsemble start(int members, Map<String, String> settings) {
        Map<String, Object> all = new HashMap<>(Map.of(
                "maxSessionTimeout", "600000",
                "maxClientCnxns", "0", // all clients of the tests have one address
                "forceSync", "no",
                "admin.enableServer", "false",
                "4lw.commands.whitelist", "*"));
        all.putAll(settings);
        int tick = Integer.parseInt(settings.getOrDefault("tickTime", TICK_MILLIS));
        List<InstanceSpec> specs = IntStream.range(0, members)
                .mapToObj(i -> new InstanceSpec(null, -1, -1, -1, true, -1, tick, -1, all))
                .toList();
        TestingCluster cluster = new TestingCluster(specs);
        run(cluster::start);
        return new ZooKeeperEnsemble(cluster.getConnectString(), cluster);
    }

    /** {@return the connect string for ZooKeeper's client, with all members} */
    public String connectString() {
        return connectString;
    }

    /** {@return hosts and ports, one for each member} */
    public List<String> members() {
        return List.of(connectString.split(",", -1));
    }

    /** {@return the index of the leader, or empty while there is no leader} */
    public OptionalInt leader() {
        return IntStream.range(0, members().size())
                .filter(i -> ask(i, "srvr", FourLetterWord.BRIEF_MILLIS).contains("Mode: leader"))
                .findFirst();
    }

    /**
     * Sends one of ZooKeeper's four-letter words.
     *
     * @param member the member's index
     * @param word such as {@code srvr}, {@code cons} or {@code wchs}
     * @return the reply, or an empty string if the member is not running
     */
    public String ask(int member, String word) {
        return ask(member, word, FourLetterWord.PATIENCE_MILLIS);
    }

    private String ask(int member, String word, int limitMillis) {
        String[] address = members().get(member).split(":", -1);
        return FourLetterWord.ask(address[0], Integer.parseInt(address[1]), word, limitMillis);
    }

    /**
     * Stops a member immediately, and keeps its data.
     *
     * @param member the member's index
     */
    public void kill(int member) {
        server(member).kill();
    }

    /**
     * Restarts a member with the same port and data.
     *
     * @param member the member's index
     */
    public void restart(int member) {
        run(server(member)::restart);
    }

    private TestingZooKeeperServer server(int member) {
        if (cluster == null) {
            throw new IllegalStateException(
                    "the ensemble must run in this JVM to be killed or restarted, but was " + connectString);
        }
        return new ArrayList<>(cluster.getServers()).get(member);
    }

    /** Stops all members and deletes their data. Idempotent. */
    @Override
    public void close() {
        if (cluster != null) {
            run(cluster::close);
        }
    }

    private interface Step {
        void run() throws Exception;
    }

    private static void run(Step step) {
        try {
            step.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (Exception e) {
            throw new IllegalStateException("could not start or stop ZooKeeper", e);
        }
    }
}
