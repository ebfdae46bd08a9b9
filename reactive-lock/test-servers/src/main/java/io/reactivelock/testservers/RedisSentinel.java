package io.reactivelock.testservers;

import io.lettuce.core.KillArgs;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * An embedded Redis master with two replicas and three sentinels, on free loopback ports. It persists nothing unless
 * configured otherwise. The sentinels replace a master that is dead for two seconds. The failover takes about four
 * seconds in total.
 *
 * <pre>{@code
 * try (RedisSentinel redis = RedisSentinel.start()) {
 *     LockClient locks = LockClient.create(RedisLockBackend.create(redis.uri()));
 *     Lease lease = locks.acquire(LockRequest.of("order:42")).block();
 *     redis.failOver();
 *     // assert on the lease here
 *     locks.close().block();
 * }
 * }</pre>
 *
 * <p>Does not need JUnit. Methods block until their work is done. Thread-safe.
 */
public final class RedisSentinel implements AutoCloseable {
    private static final String MASTER = "locks";
    private static final int REPLICAS = 2;
    private static final int SENTINELS = 3;

    private final RedisAdmin admin = new RedisAdmin();
    private final List<EmbeddedRedis> servers = new ArrayList<>();
    private final List<EmbeddedRedis> sentinels = new ArrayList<>();

    private final Map<String, String> environment;
    private final List<String> configLines;

    private RedisSentinel(Map<String, String> environment, List<String> configLines) {
        this.environment = environment;
        this.configLines = configLines;
    }

    /**
     * Starts the master, the replicas and the sentinels.
     *
     * @return the deployment; it stops when it is closed or the JVM exits
     */
    public static RedisSentinel start() {
        return start(Map.of());
    }

    /**
     * Starts the deployment with environment variables and additional configuration. Both apply to the master and the
     * replicas, not to the sentinels.
     *
     * @param environment as for {@link RedisServer#start(Map, String...)}
     * @param configLines additional lines of {@code redis.conf}
     * @return the deployment; it stops when it is closed or the JVM exits
     */
    public static RedisSentinel start(Map<String, String> environment, String... configLines) {
        RedisSentinel started = new RedisSentinel(environment, List.of(configLines));
        try {
            started.startServers();
            started.startSentinels();
            return started;
        } catch (RuntimeException e) {
            started.close();
            throw e;
        }
    }

    private void startServers() {
        int master = server(List.of());
        for (int i = 0; i < REPLICAS; i++) {
            server(List.of("replicaof " + RedisAdmin.HOST + " " + master));
        }
        awaitReplicas(master);
    }

    private int server(List<String> furtherLines) {
        List<String> config = new ArrayList<>(List.of("repl-diskless-sync yes", "repl-diskless-sync-delay 0"));
        config.addAll(configLines);
        config.addAll(furtherLines);
        servers.add(EmbeddedRedis.start(environment, config));
        return servers.getLast().port();
    }

    private void startSentinels() {
        int master = servers.get(0).port();
        for (int i = 0; i < SENTINELS; i++) {
            sentinels.add(EmbeddedRedis.sentinel(List.of(
                    "sentinel monitor " + MASTER + " " + RedisAdmin.HOST + " " + master + " 2",
                    "sentinel down-after-milliseconds " + MASTER + " 2000",
                    "sentinel failover-timeout " + MASTER + " 3000",
                    "sentinel parallel-syncs " + MASTER + " 2")));
        }
        RedisAdmin.await(
                "every sentinel knows all replicas and sentinels",
                () -> sentinels.stream().allMatch(this::knowsAll));
    }

    private boolean knowsAll(EmbeddedRedis sentinel) {
        Map<String, String> known = admin.askSentinel(sentinel.port(), asked -> asked.master(MASTER));
        return Integer.toString(REPLICAS).equals(known.get("num-slaves"))
                && Integer.toString(SENTINELS - 1).equals(known.get("num-other-sentinels"));
    }

    /** {@return the {@code redis-sentinel://} URI, in Lettuce's format} */
    public String uri() {
        return sentinels.stream()
                .map(sentinel -> RedisAdmin.HOST + ":" + sentinel.port())
                .collect(Collectors.joining(",", "redis-sentinel://", "#" + MASTER));
    }

    /**
     * {@return the master and the replicas, which a test may kill and restart} Their order does not reflect their
     * current roles. They are closed with the deployment.
     */
    public List<RedisServer> servers() {
        return servers.stream().map(RedisServer::of).toList();
    }

    /** {@return the port of the current master, according to the sentinels} */
    public int masterPort() {
        return masterPort(sentinels.get(0));
    }

    private int masterPort(EmbeddedRedis sentinel) {
        return ((InetSocketAddress) admin.askSentinel(sentinel.port(), asked -> asked.getMasterAddrByName(MASTER)))
                .getPort();
    }

    /**
     * Makes the sentinels promote a replica. The old master keeps its role and its clients until it is demoted:
     * immediately by {@link #demote}, or by the sentinels about ten seconds later.
     */
    public void failOver() {
        int former = masterPort();
        admin.askSentinel(sentinels.get(0).port(), asked -> asked.failover(MASTER));
        awaitMasterOtherThan(former);
    }

    /**
     * Turns an old master into a replica and disconnects its clients, as the sentinels do.
     *
     * @param port the old master's port
     */
    public void demote(int port) {
        int master = masterPort();
        admin.ask(port, former -> former.replicaof(RedisAdmin.HOST, master));
        admin.ask(
                port, former -> former.clientKill(KillArgs.Builder.typeNormal().skipme()));
        admin.ask(port, former -> former.clientKill(KillArgs.Builder.typePubsub()));
    }

    /** Kills the master like {@code kill -9}. Returns before a new master is elected. */
    public void killMaster() {
        int port = masterPort();
        servers.stream().filter(server -> server.port() == port).forEach(EmbeddedRedis::kill);
    }

    /**
     * Waits until all sentinels report a new master, and it accepts writes.
     *
     * @param port the old master's port
     */
    public void awaitMasterOtherThan(int port) {
        RedisAdmin.await("all sentinels report the same new master", () -> {
            List<Integer> named =
                    sentinels.stream().map(this::masterPort).distinct().toList();
            return named.size() == 1 && named.get(0) != port;
        });
        int master = masterPort();
        RedisAdmin.await(
                "the new master accepts writes",
                () -> admin.ask(master, asked -> asked.info("replication")).contains("role:master"));
    }

    /** Stops the master's replication. All later writes are lost in the next failover. */
    public void stopReplication() {
        admin.ask(masterPort(), master -> {
            master.dispatch(
                    CommandType.ACL,
                    new StatusOutput<>(StringCodec.UTF8),
                    new CommandArgs<>(StringCodec.UTF8)
                            .add("SETUSER")
                            .add("default")
                            .add("-sync")
                            .add("-psync"));
            return master.clientKill(KillArgs.Builder.typeSlave());
        });
    }

    /**
     * Waits until all replicas are up to date and the sentinels are idle. Until then, the sentinels may refuse a
     * failover.
     */
    public void awaitCalm() {
        awaitReplicas(masterPort());
        RedisAdmin.await(
                "the sentinels are idle",
                () -> sentinels.stream()
                        .allMatch(sentinel -> "master"
                                .equals(admin.askSentinel(sentinel.port(), asked -> asked.master(MASTER))
                                        .get("flags"))));
    }

    /** Waits until all servers reply and exactly one reports the master role. Two masters would both grant locks. */
    public void awaitOneMaster() {
        RedisAdmin.await(
                "one of the servers is a master, and the others are replicas",
                () -> masters().equals(List.of(masterPort())));
    }

    /**
     * Returns the ports of the servers that report the master role, or an empty list while any server is unreachable.
     */
    List<Integer> masters() {
        List<Integer> masters = new ArrayList<>();
        for (RedisServer server : servers()) {
            try {
                if (admin.ask(server.port(), asked -> asked.info("replication")).contains("role:master")) {
                    masters.add(server.port());
                }
            } catch (RedisConnectionException e) {
                return List.of(); // an unreachable server could be a master
            }
        }
        return List.copyOf(masters);
    }

    private void awaitReplicas(int master) {
        RedisAdmin.await("all replicas are up to date", () -> {
            String info = admin.ask(master, asked -> asked.info("replication"));
            return info.lines().filter(line -> line.contains("state=online")).count() == REPLICAS;
        });
    }

    /** Stops all servers and sentinels. Idempotent. */
    @Override
    public void close() {
        sentinels.forEach(EmbeddedRedis::close);
        servers.forEach(EmbeddedRedis::close);
        admin.close();
    }
}
