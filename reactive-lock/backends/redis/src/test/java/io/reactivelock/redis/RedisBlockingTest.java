package io.reactivelock.redis;

import static io.reactivelock.Waiting.waitUntil;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.BackendChecks;
import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** G1: no call blocks the caller's thread or Lettuce's, not even the first call. */
class RedisBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks with a URI")
    void nothingBlocksWithAUri() {
        try (RedisServer server = RedisServer.start()) {
            assertNothingBlocks(RedisLockBackend.create(server.uri()));
        }
    }

    @Test
    @DisplayName("G1: nothing blocks with the user's client")
    void nothingBlocksWithTheUsersClient() {
        try (RedisServer server = RedisServer.start()) {
            RedisClient client = RedisClient.create(server.uri());
            assertNothingBlocks(RedisLockBackend.create(client));
            client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        }
    }

    @Test
    @DisplayName("G1: nothing blocks with the user's Cluster client")
    void nothingBlocksWithTheUsersClusterClient() {
        try (RedisServer server = RedisServer.start("cluster-enabled yes")) {
            RedisClusterClient client = singleNode(server);
            assertNothingBlocks(RedisLockBackend.create(client));
            client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        }
    }

    private static RedisClusterClient singleNode(RedisServer server) {
        RedisClient plain = RedisClient.create(server.uri());
        RedisCommands<String, String> node = plain.connect().sync();
        node.clusterAddSlots(IntStream.range(0, SlotHash.SLOT_COUNT).toArray());
        waitUntil("the Cluster is up", () -> node.clusterInfo().contains("cluster_state:ok"));
        plain.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        return RedisClusterClient.create(server.uri());
    }

    private static void assertNothingBlocks(RedisLockBackend backend) {
        BackendChecks.call(() -> backend.signals().next());
        BackendChecks.assertNothingBlocks(backend);
    }
}
