package io.reactivelock.shedlock;

import static io.reactivelock.shedlock.Jobs.PATIENCE;
import static io.reactivelock.shedlock.Jobs.await;
import static io.reactivelock.shedlock.Jobs.job;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.LockClient;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
@DisplayName("C11: a lock of an hour works, and a lockAtLeastFor above the lease time outlasts the client")
class StoreLimitsTest {
    private static final Duration MINIMUM = ofSeconds(15);

    private static void keepsBothTimes(Supplier<LockBackend> store) {
        String name = UUID.randomUUID().toString();
        LockClient leaving = LockClient.create(store.get());
        LockClient staying = LockClient.create(store.get());
        try {
            ReactiveLockProvider first = ReactiveLockProvider.create(leaving).replyTimeout(PATIENCE);
            ReactiveLockProvider second = ReactiveLockProvider.create(staying).replyTimeout(PATIENCE);
            SimpleLock hour = first.lock(job(name)).orElseThrow();
            assertThat(second.lock(job(name))).isEmpty();
            hour.extend(ofHours(2), ZERO).orElseThrow().unlock();

            long start = System.nanoTime();
            first.maxLeaseTime(ofSeconds(5))
                    .lock(job(name, ofHours(1), MINIMUM))
                    .orElseThrow()
                    .unlock();
            leaving.close().block(PATIENCE);
            await(PATIENCE, () -> {
                Optional<SimpleLock> lock = second.lock(job(name));
                lock.ifPresent(SimpleLock::unlock);
                return lock.isPresent();
            });
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(MINIMUM.minusMillis(10));
        } finally {
            leaving.close().block(PATIENCE);
            staying.close().block(PATIENCE);
        }
    }

    @Test
    void keepsLongLocksOnRedis() {
        keepsBothTimes(() -> RedisLockBackend.create(RedisServer.shared().uri()));
    }

    @Test
    void keepsLongLocksOnZooKeeper() {
        String servers = ZooKeeperEnsemble.shared().connectString();
        keepsBothTimes(() -> ZooKeeperLockBackend.create(servers));

        LockClient locks = LockClient.create(ZooKeeperLockBackend.create(servers));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ReactiveLockProvider.create(locks).lock(job("report", ofHours(1), ofMinutes(14))))
                .withMessageContaining("must be at most 30s");
        locks.close().block(PATIENCE);
    }

    @Nested
    class Etcd {
        @RegisterExtension
        static final EtcdExtension ETCD = new EtcdExtension();

        @Test
        void keepsLongLocksOnEtcd() {
            keepsBothTimes(() -> EtcdLockBackend.create(ETCD.server().uri()));
        }
    }
}
