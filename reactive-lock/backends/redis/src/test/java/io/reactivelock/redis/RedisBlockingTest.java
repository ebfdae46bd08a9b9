package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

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
        Holder holder = holder();
        Mono<WaitSignal> firstSignal = backend.signals().next();
        Mono<List<RenewalResult>> cycle = firstSignal
                .then(backend.enqueue(command("a", holder), CHECK))
                .then(backend.enqueue(command("a", holder()), CHECK))
                .then(backend.renew(List.of(renewal("a", holder))).collectList())
                .delayUntil(renewed -> backend.release("a", holder))
                .delayUntil(renewed -> permits(backend, holder))
                .delayUntil(renewed -> backend.close());

        assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        backend.close().block(PATIENCE);
    }

    private static Mono<Boolean> permits(LockBackend backend, Holder holder) {
        LockBackend permits = backend.permits().orElseThrow();
        WaitQueue queue = permits.waitQueue().orElseThrow();
        return queue.signals()
                .next()
                .then(queue.enqueue(command("b", holder), CHECK))
                .then(queue.enqueue(command("b", holder()), CHECK))
                .then(permits.renew(List.of(renewal("b", holder))).then())
                .then(permits.release("b", holder));
    }
}
