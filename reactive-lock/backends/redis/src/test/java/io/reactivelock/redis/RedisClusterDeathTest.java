package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss.Reason;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.RedisCluster;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

/** On a Cluster: a master dies. */
@Tag("nightly")
class RedisClusterDeathTest {
    private static final Duration LEASE = Duration.ofMinutes(10);
    private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(1);

    @Test
    @DisplayName(
            "B6, B7: a dead master's leases end in time with documented errors, and other renewals are not delayed")
    void aDeadMastersLeasesEndInTimeWithoutAReplica() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        try (RedisCluster cluster = RedisCluster.start();
                Locks locks = new Locks(cluster);
                Locks stepped = new Locks(cluster, LockClientOptions.defaults().scheduler(time))) {
            locks.client.connect().block(PATIENCE);
            List<Lease> doomed = stepped.acquire(namesOn(0), RedisClusterDeathTest::renewedRarely);
            List<Lease> others = stepped.acquire(
                    Stream.concat(namesOn(1).stream(), namesOn(2).stream()).toList(),
                    RedisClusterDeathTest::renewedRarely);
            Duration validity = doomed.get(0).remaining();
            // The connection for renewals opens in the background. If the kill failed it, a retry would need more time.
            time.advanceTimeBy(RENEWAL_INTERVAL);
            awaitRenewal(doomed, validity);
            awaitRenewal(others, validity);

            cluster.kill(0);

            // The client's time stands still in each round, so no timeout can free a renewal that waits for the dead.
            Duration left = doomed.get(0).remaining();
            for (; left.compareTo(RENEWAL_INTERVAL) > 0; left = left.minus(RENEWAL_INTERVAL)) {
                time.advanceTimeBy(RENEWAL_INTERVAL);
                awaitRenewal(others, validity);
            }
            time.advanceTimeBy(left.minusMillis(1));
            assertThat(doomed).allMatch(Lease::isValid);
            time.advanceTimeBy(Duration.ofMillis(1));
            for (Lease lease : doomed) {
                assertThat(get(lease.lost()).reason()).isEqualTo(Reason.EXPIRED);
            }
            assertThat(others).allMatch(Lease::isValid);

            StepVerifier.create(locks.client.acquire(request(namesOn(0).get(0)).waitTime(Duration.ofMillis(500))))
                    .expectErrorSatisfies(e -> {
                        assertThat(e).isInstanceOf(LockBackendException.class);
                        assertThat(((LockBackendException) e).isTransient()).isTrue();
                    })
                    .verify(PATIENCE);
            locks.releaseAndAcquireAgain(others);
            stepped.client.close().subscribe();
            time.advanceTimeBy(LEASE); // the dead master confirms no release
        }
    }

    @Test
    @DisplayName("A7, B6, D1: if a replica takes over, a dead master's leases continue, and tokens rise")
    void leasesContinueIfAReplicaTakesOver() {
        try (RedisCluster cluster = RedisCluster.startWithReplicas();
                Locks locks = new Locks(cluster)) {
            List<Lease> held = locks.acquire(namesOn(0), PATIENCE);
            replicated(cluster);

            cluster.kill(0);

            cluster.awaitDeathOf(0);
            held.forEach(RenewalProbe::await);
            locks.releaseAndAcquireAgain(held);
        }
    }

    @Test
    @DisplayName("F6: a client subscribes at another node when its pub/sub node dies, and its waiters continue")
    void resubscribesAtAnotherNodeIfThePubSubNodeDies() {
        try (RedisCluster cluster = RedisCluster.start();
                Locks holder = new Locks(cluster);
                Locks waiter = new Locks(cluster);
                RedisClient admin = RedisClient.create()) {
            List<Lease> held = holder.acquire(
                    IntStream.range(0, 3).mapToObj(node -> namesOn(node).get(0)).toList(), PATIENCE);
            List<Mono<Lease>> waiting = held.stream()
                    .map(lease -> waiter.client
                            .acquire(request(lease.name()).waitTime(PATIENCE))
                            .cache())
                    .toList();
            Disposable running = Flux.merge(waiting).onErrorComplete().subscribe();
            waitUntil("it listens", () -> listeners(admin, cluster).size() == 1);
            int dead = listeners(admin, cluster).get(0);

            cluster.kill(dead);

            waitUntil("it listens elsewhere", () -> listeners(admin, cluster).size() == 1);
            int other = (dead + 1) % 3;
            assertThat(get(held.get(other).release())).isTrue();
            Lease next = get(waiting.get(other));
            assertThat(next.token().value())
                    .isGreaterThan(held.get(other).token().value());
            running.dispose();
        }
    }

    private static void awaitRenewal(List<Lease> leases, Duration validity) {
        Duration unrenewed = validity.minus(RENEWAL_INTERVAL);
        for (Lease lease : leases) {
            waitUntil(lease.name() + " is renewed", () -> lease.remaining().compareTo(unrenewed) > 0);
        }
    }

    /** Returns the live nodes that have a subscriber. */
    private static List<Integer> listeners(RedisClient admin, RedisCluster cluster) {
        return IntStream.range(0, 3)
                .filter(node -> listens(admin, RedisURI.create(cluster.uri(node))))
                .boxed()
                .toList();
    }

    private static boolean listens(RedisClient admin, RedisURI node) {
        try (StatefulRedisConnection<String, String> connection = admin.connect(node)) {
            return !connection.sync().pubsubChannels().isEmpty();
        } catch (RedisConnectionException dead) {
            return false;
        }
    }

    /** A replica applies writes in order, so this write proves that it has all earlier ones. */
    private static void replicated(RedisCluster cluster) {
        RedisClient client = RedisClient.create(cluster.uri(0));
        RedisCommands<String, String> master = client.connect().sync();
        master.set("last:{" + namesOn(0).get(0) + "}", "1");
        assertThat(master.waitForReplication(1, PATIENCE.toMillis())).isEqualTo(1);
        client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).renewalInterval(Duration.ofMillis(200)).waitTime(PATIENCE);
    }

    private static LockRequest renewedRarely(String name) {
        return request(name).leaseTime(LEASE).renewalInterval(RENEWAL_INTERVAL);
    }

    /** Assumes that no slot has moved. */
    private static List<String> namesOn(int node) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "n" + i)
                .filter(name -> SlotHash.getSlot(name) * 3 / SlotHash.SLOT_COUNT == node)
                .limit(5)
                .toList();
    }

    /** Creates a client that refreshes the topology often. */
    private static final class Locks implements AutoCloseable {
        private final RedisClusterClient redis;
        private final LockClient client;

        Locks(RedisCluster cluster) {
            this(cluster, LockClientOptions.defaults());
        }

        @SuppressWarnings("deprecation") // all triggers are on in Lettuce 7, and none in Lettuce 6
        Locks(RedisCluster cluster, LockClientOptions options) {
            redis = RedisClusterClient.create(cluster.uri(1));
            redis.setOptions(ClusterClientOptions.builder()
                    .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                            .enableAllAdaptiveRefreshTriggers()
                            .adaptiveRefreshTriggersTimeout(Duration.ofMillis(500))
                            .build())
                    .build());
            client = LockClient.create(RedisLockBackend.create(redis), options.disposeTimeout(Duration.ofMillis(200)));
        }

        List<Lease> acquire(List<String> names, Duration leaseTime) {
            return acquire(names, name -> request(name).leaseTime(leaseTime));
        }

        List<Lease> acquire(List<String> names, Function<String, LockRequest> request) {
            return names.stream()
                    .map(name -> get(client.acquire(request.apply(name))))
                    .toList();
        }

        void releaseAndAcquireAgain(List<Lease> leases) {
            for (Lease lease : leases) {
                assertThat(get(lease.release())).isTrue();
                Lease next = get(client.acquire(request(lease.name())));
                assertThat(next.token().value()).isGreaterThan(lease.token().value());
            }
        }

        @Override
        public void close() {
            client.close().block(PATIENCE);
            RedisFixture.shutdownAfterCuts(redis);
        }
    }
}
