package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.DirectoryCalls.names;
import static io.reactivelock.redis.DirectoryCalls.pass;
import static io.reactivelock.redis.DirectoryCalls.steps;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockListing;
import io.reactivelock.testservers.RedisCluster;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Passes over a Cluster of three masters with a replica each. */
@Tag("nightly")
class RedisClusterPassTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    private static RedisCluster cluster;
    private static RedisClusterClient client;
    private static RedisLockBackend backend;
    private static RedisClient admin;

    @BeforeAll
    static void start() {
        cluster = RedisCluster.startWithReplicas(Map.of(), "cluster-node-timeout 120000");
        client = RedisClusterClient.create(cluster.uri(0));
        backend = RedisLockBackend.create(client);
        admin = RedisClient.create();
    }

    @AfterAll
    static void stop() {
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        RedisFixture.shutdownAfterCuts(admin);
        cluster.close();
    }

    @Test
    @DisplayName("O2: a pass reads every master and no replica, also on a connection that prefers replicas")
    void aPassReadsOnlyMasters() {
        List<String> names = take("masters:", 30);
        List<RedisCommands<String, String>> nodes =
                IntStream.range(0, 6).mapToObj(this::node).toList();
        nodes.forEach(RedisCommands::configResetstat);

        try (var connection = client.connect()) {
            connection.setReadFrom(ReadFrom.REPLICA_PREFERRED);
            assertThat(pass(RedisLockBackend.polling(connection, "lock"), "masters:"))
                    .containsExactlyInAnyOrderElementsOf(names);
        }

        for (RedisCommands<String, String> node : nodes) {
            String calls = node.info("commandstats");
            assertThat(calls.contains("cmdstat_scan:")).isEqualTo(isMaster(node));
            assertThat(calls.contains("cmdstat_eval")).isEqualTo(isMaster(node));
        }
    }

    @Test
    @DisplayName("O2: a pass starts again when a replica has replaced a master, and still finds every lock")
    void aPassRestartsAfterAFailover() {
        List<String> names = take("failover:", 3 * 2 * KeyScan.KEYS_PER_STEP);
        LockListing listing = backend.directory().orElseThrow().listing().orElseThrow();
        ListedPage first = get(listing.list("failover:", null));

        replaceFirstMaster();

        assertThat(get(names(steps(listing, "failover:", Mono.just(first))))).hasSameElementsAs(names);
    }

    /** Promotes the replica of the master at which a pass starts. */
    private void replaceFirstMaster() {
        RedisClusterNode master = client.getPartitions().stream()
                .filter(known -> !known.hasNoSlots())
                .min(Comparator.comparing(RedisClusterNode::getNodeId))
                .orElseThrow();
        RedisClusterNode successor = client.getPartitions().stream()
                .filter(known -> master.getNodeId().equals(known.getSlaveOf()))
                .findFirst()
                .orElseThrow();
        RedisCommands<String, String> old = admin.connect(master.getUri()).sync();
        RedisCommands<String, String> replica =
                admin.connect(successor.getUri()).sync();
        waitUntil("the replica has all keys", () -> replica.dbsize().equals(old.dbsize()));
        replica.clusterFailover(false, true);
        waitUntil("the old master follows", () -> !isMaster(old));
        waitUntil("the client knows the new master", () -> {
            client.refreshPartitions();
            return !client.getPartitions()
                    .getPartitionByNodeId(successor.getNodeId())
                    .hasNoSlots();
        });
    }

    private RedisCommands<String, String> node(int index) {
        return admin.connect(RedisURI.create(cluster.uri(index))).sync();
    }

    private static boolean isMaster(RedisCommands<String, String> node) {
        return node.info("replication").contains("role:master");
    }

    private static List<String> take(String prefix, int count) {
        List<String> names = IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        Flux.fromIterable(names)
                .flatMap(name -> backend.tryAcquire(new AcquireCommand(name, holder(), LONG, 0, 1)))
                .cast(Granted.class)
                .blockLast(PATIENCE);
        return names;
    }
}
