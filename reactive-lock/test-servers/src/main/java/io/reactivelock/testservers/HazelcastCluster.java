package io.reactivelock.testservers;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A Hazelcast cluster for tests, running in this JVM on the loopback address. The CP subsystem is enabled with three or
 * more members. The members store nothing on disk and send no usage data.
 *
 * <p>Needs {@code com.hazelcast:hazelcast} on the class path. Does not need JUnit. Thread-safe.
 */
public final class HazelcastCluster implements AutoCloseable {
    /**
     * System property with the {@code host:port} of a member of an existing cluster for {@link #shared()}. The cluster
     * must be named {@code dev}.
     */
    public static final String PROPERTY = "reactivelock.hazelcast";

    /** Environment variable with the same meaning as {@link #PROPERTY}. The property takes precedence. */
    public static final String VARIABLE = "REACTIVELOCK_HAZELCAST";

    private static final int CP_MEMBERS = 3;
    private static final String LOOPBACK = "127.0.0.1";

    private static @Nullable HazelcastCluster shared;

    private final String name;
    private final List<String> addresses;
    private final List<HazelcastInstance> members;
    private final List<HazelcastInstance> clients = new ArrayList<>();

    private HazelcastCluster(String name, List<String> addresses, List<HazelcastInstance> members) {
        this.name = name;
        this.addresses = addresses;
        this.members = members;
    }

    /**
     * Returns the cluster shared by all tests of this JVM: the cluster set in {@link #PROPERTY} or {@link #VARIABLE},
     * or else three members in this JVM. The first call starts the members and prints their addresses. They stop when
     * the JVM exits.
     *
     * @return the cluster; do not call its {@link #close()}
     */
    public static synchronized HazelcastCluster shared() {
        if (shared == null) {
            shared = ServerAddress.named(PROPERTY, VARIABLE)
                    .map(named -> new HazelcastCluster(Config.DEFAULT_CLUSTER_NAME, List.of(named), List.of()))
                    .orElseGet(() -> start(CP_MEMBERS));
            String description = "Hazelcast, " + String.join(", ", shared.addresses);
            if (ReplyDelay.isSet()) {
                List<String> proxies =
                        shared.addresses.stream().map(ReplyDelay::before).toList();
                shared = new HazelcastCluster(shared.name, proxies, shared.members);
                description = ReplyDelay.describe(description);
            }
            System.out.println("Tests use " + description);
        }
        return shared;
    }

    /**
     * Starts a dedicated cluster.
     *
     * @param members the number of members
     * @return the cluster; it stops when it is closed
     */
    public static HazelcastCluster start(int members) {
        String name = UUID.randomUUID().toString();
        List<Integer> ports =
                IntStream.range(0, members).mapToObj(i -> Ports.free()).toList();
        List<String> addresses =
                ports.stream().map(port -> LOOPBACK + ":" + port).toList();
        List<CompletableFuture<HazelcastInstance>> starting = ports.stream()
                .map(port -> CompletableFuture.supplyAsync(
                        () -> Hazelcast.newHazelcastInstance(config(name, port, addresses)),
                        task -> new Thread(task, "hazelcast-start").start()))
                .toList();
        List<HazelcastInstance> started =
                starting.stream().map(CompletableFuture::join).toList();
        if (members >= CP_MEMBERS) {
            // wait for the first election in the backend's CP group here, outside the time limit of a test
            started.get(0)
                    .getCPSubsystem()
                    .getAtomicLong("started@reactive-lock")
                    .get();
        }
        return new HazelcastCluster(name, addresses, started);
    }

    private static Config config(String name, int port, List<String> addresses) {
        Config config = new Config()
                .setClusterName(name)
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.shutdownhook.enabled", "false");
        config.getJetConfig().setEnabled(false);
        config.getNetworkConfig().setPort(port).setPortAutoIncrement(false).setReuseAddress(true);
        config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface(LOOPBACK);
        JoinConfig join = config.getNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(addresses);
        config.getCPSubsystemConfig().setCPMemberCount(addresses.size() < CP_MEMBERS ? 0 : addresses.size());
        return config;
    }

    /** {@return the cluster name that clients must use} */
    public String name() {
        return name;
    }

    /** {@return host and port of each member} */
    public List<String> addresses() {
        return addresses;
    }

    /** {@return the members that run in this JVM} */
    public List<HazelcastInstance> members() {
        return members;
    }

    /**
     * Creates a client, which is shut down when the cluster is closed.
     *
     * @param addresses the addresses to connect to, such as a proxy's; none to connect directly to the members
     * @return the client
     */
    public synchronized HazelcastInstance client(String... addresses) {
        ClientConfig config = new ClientConfig()
                .setClusterName(name)
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.client.statistics.enabled", "false");
        config.getNetworkConfig().setAddresses(addresses.length == 0 ? this.addresses : List.of(addresses));
        // smart routing would bypass a proxy and connect directly to the members
        config.getNetworkConfig().setSmartRouting(addresses.length == 0 && !ReplyDelay.isSet());
        HazelcastInstance client = HazelcastClient.newHazelcastClient(config);
        clients.add(client);
        return client;
    }

    /** Terminates all clients and members immediately. Idempotent. */
    @Override
    public synchronized void close() {
        clients.forEach(client -> client.getLifecycleService().terminate());
        members.forEach(member -> member.getLifecycleService().terminate());
    }
}
