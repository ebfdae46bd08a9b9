package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.DirectoryCalls.pass;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.testkit.PermitLocks;
import io.reactivelock.testservers.RedisCluster;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The directory on a Cluster of three masters. */
@Tag("nightly")
class RedisClusterDirectoryTest {
    private static RedisCluster cluster;
    private static RedisClusterClient client;
    private static RedisLockBackend backend;

    @BeforeAll
    static void start() {
        cluster = RedisCluster.start();
        client = RedisClusterClient.create(cluster.uri(0));
        backend = newBackend();
    }

    @AfterAll
    static void stop() {
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        cluster.close();
    }

    private static RedisLockBackend newBackend() {
        return RedisLockBackend.create(client).claimTime(Duration.ofMinutes(1));
    }

    @Test
    @DisplayName("O3: an operator can list, revoke and free a lock while its slot moves")
    void listsAndRevokesWhileTheSlotMoves() {
        LockDirectory directory = backend.directory().orElseThrow();
        Holder holder = holder();
        token(get(backend.tryAcquire(new AcquireCommand("moving", holder, Duration.ofMinutes(10), 0, 1))));
        int slot = SlotHash.getSlot("moving");
        var move = cluster.beginMove(slot, (cluster.nodeOf(slot) + 1) % 3);
        ListedHold hold = hold(directory, "moving");

        move.moveKeys();
        assertThat(pass(backend, "moving")).containsExactly("moving");
        assertThat(get(directory.revoke("moving", hold))).isTrue();
        assertThat(get(backend.release("moving", holder))).isFalse();
        directory.release("moving", hold).block(PATIENCE);
        move.finish();

        assertThat(pass(backend, "moving")).isEmpty();
    }

    @Nested
    class Locks implements RedisDirectoryContract {
        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public LockBackend another() {
            return newBackend();
        }
    }

    @Nested
    class OfPermits implements RedisDirectoryContract {
        @Override
        public LockBackend backend() {
            return backend.permits().orElseThrow();
        }

        @Override
        public LockBackend another() {
            return PermitLocks.of(newBackend());
        }
    }

    @Nested
    class Bridge implements RedisDirectoryContract {
        private final RedisLockBackend bridge = backend.keyPrefix("new").legacyKeyPrefix("old");

        @Override
        public LockBackend backend() {
            return bridge;
        }

        @Override
        public LockBackend another() {
            return newBackend().keyPrefix("new").legacyKeyPrefix("old");
        }
    }
}
