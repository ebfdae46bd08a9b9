package io.reactivelock.shedlock;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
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
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("nightly")
@DisplayName("C11: a lock of an hour works, and a lockAtLeastFor above the lease time outlasts the client")
class StoreLimitsTest {
    private static final Duration SHORTEST_LEASE = ofSeconds(3);
    private static final int LEASES_PER_MINIMUM = 3;

    /** A job that has ended, and whose lock is kept for a minimum from its start. */
    private record Kept(String name, long start, Duration minimum) {}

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

            Kept kept = runJob(first, SHORTEST_LEASE);
            leaving.close().block(PATIENCE);
            waitUntil(() -> {
                Optional<SimpleLock> lock = second.lock(job(kept.name()));
                lock.ifPresent(SimpleLock::unlock);
                return lock.isPresent();
            });
            assertThat(since(kept.start())).isGreaterThan(kept.minimum().minusMillis(10));
        } finally {
            leaving.close().block(PATIENCE);
            staying.close().block(PATIENCE);
        }
    }

    /**
     * Only a real expiry shows how long ZooKeeper keeps a lock, so the lease must be short. A job rightly does not start
     * if the store needs a whole lease time to confirm the minimum. Only then does it get longer times.
     */
    private static Kept runJob(ReactiveLockProvider provider, Duration leaseTime) {
        Kept kept =
                new Kept(UUID.randomUUID().toString(), System.nanoTime(), leaseTime.multipliedBy(LEASES_PER_MINIMUM));
        try {
            provider.maxLeaseTime(leaseTime)
                    .lock(job(kept.name(), ofHours(1), kept.minimum()))
                    .orElseThrow()
                    .unlock();
            return kept;
        } catch (LockException lost) {
            // the client gives a lease up a little before its end
            if (since(kept.start()).compareTo(leaseTime.dividedBy(2)) < 0
                    || kept.minimum().multipliedBy(2).compareTo(PATIENCE) > 0) {
                throw lost;
            }
            return runJob(provider, leaseTime.multipliedBy(2));
        }
    }

    private static Duration since(long start) {
        return Duration.ofNanos(System.nanoTime() - start);
    }

    @Test
    void keepsLongLocksOnRedis() {
        keepsBothTimes(() -> RedisLockBackend.create(RedisServer.shared().uri()));
    }

    @Test
    void keepsLongLocksOnZooKeeper() {
        String servers = ZooKeeperEnsemble.shared().connectString();
        keepsBothTimes(() -> ZooKeeperLockBackend.create(servers).sessionTimeout(ofMinutes(10)));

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
            keepsBothTimes(() -> EtcdLockBackend.create(ETCD.server().uri()).replyTimeout(PATIENCE));
        }
    }
}
