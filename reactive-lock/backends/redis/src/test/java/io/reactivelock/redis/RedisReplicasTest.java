package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.DirectoryCalls.names;
import static io.reactivelock.redis.DirectoryCalls.pass;
import static io.reactivelock.redis.DirectoryCalls.steps;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.KillArgs;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockListing;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** D10: grants that count only when replicas have them. */
@Tag("nightly")
class RedisReplicasTest {
    private RedisServer master;
    private RedisServer replica;
    private RedisFixture fixture;

    @BeforeEach
    void open() {
        master = RedisServer.start();
        replica = RedisServer.start("replicaof " + master.host() + " " + master.port());
        fixture = new RedisFixture(master);
        waitUntil(
                "the replica follows", () -> fixture.redis().info("replication").contains("state=online"));
    }

    @AfterEach
    void close() {
        fixture.close();
        replica.close();
        master.close();
    }

    private RedisLockBackend backend(Duration timeout) {
        return fixture.backend.replicas(1, timeout);
    }

    @Test
    @DisplayName("D10: a replicated grant is accepted")
    void acceptsAReplicatedGrant() {
        assertThat(get(backend(PATIENCE).tryAcquire(command("a", holder())))).isInstanceOf(Granted.class);
        assertThat(get(backend(PATIENCE).enqueue(command("b", holder()), CHECK)))
                .isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("O1: the directory refuses a replica, and reads the master on a connection that prefers replicas")
    void theDirectoryReadsOnlyTheMaster() {
        get(backend(PATIENCE).tryAcquire(new AcquireCommand("a", holder(), PATIENCE, 0, 1)));
        try (var direct = fixture.client.connect(RedisURI.create(replica.uri()));
                var preferring =
                        MasterReplica.connect(fixture.client, StringCodec.UTF8, RedisURI.create(master.uri()))) {
            LockBackend misled = RedisLockBackend.polling(direct, fixture.prefix);
            assertThatThrownBy(() -> pass(misled, "")).hasMessageContaining("is a replica");
            assertThatThrownBy(() -> hold(misled.directory().orElseThrow(), "a"))
                    .hasMessageContaining("is a replica");

            preferring.setReadFrom(ReadFrom.REPLICA);
            assertThat(pass(RedisLockBackend.polling(preferring, fixture.prefix), ""))
                    .containsExactly("a");
            assertThat(direct.sync().info("commandstats")).doesNotContain("cmdstat_scan");
        }
    }

    @Test
    @DisplayName("O2: a pass starts again on a promoted replica, and still finds every lock")
    void aPassRestartsOnAPromotedReplica() {
        RedisLockBackend replicated = backend(PATIENCE);
        int count = 2 * KeyScan.KEYS_PER_STEP;
        Flux.range(0, count)
                .flatMap(i -> replicated.tryAcquire(new AcquireCommand("n" + i, holder(), Duration.ofHours(1), 0, 1)))
                .blockLast(PATIENCE);
        ListedPage first =
                get(replicated.directory().orElseThrow().listing().orElseThrow().list("", null));

        try (var promoted = fixture.client.connect(RedisURI.create(replica.uri()))) {
            promoted.sync().replicaofNoOne();
            LockListing listing = RedisLockBackend.polling(promoted, fixture.prefix)
                    .directory()
                    .orElseThrow()
                    .listing()
                    .orElseThrow();
            assertThat(get(names(steps(listing, "", Mono.just(first))))).hasSize(count);
        }
    }

    @Test
    @DisplayName("D10: with too few replicas, the attempt fails and leaves no lock")
    void failsAndLeavesNoLockWithTooFewReplicas() {
        replica.close();
        LockClient locks = LockClient.create(backend(Duration.ofMillis(50)));

        StepVerifier.create(locks.tryAcquire(LockRequest.of("a").waitTime(PATIENCE)))
                .expectErrorSatisfies(e -> {
                    assertThat(e).isInstanceOf(LockBackendException.class).hasMessageContaining("replicas");
                    assertThat(((LockBackendException) e).isTransient()).isTrue();
                    assertThat(((LockBackendException) e).isOutcomeUnknown()).isFalse();
                })
                .verify(PATIENCE);

        waitUntil("the grant was released", () -> !fixture.isHeld("a"));
        locks.close().block(PATIENCE);
    }

    @Test
    @DisplayName("D10: a connection that broke while it waited for the replica confirms nothing")
    void aBrokenWaitConfirmsNothing() {
        RedisFixture.pause(replica);
        try {
            Holder holder = holder();
            Mono<?> attempt = backend(Duration.ofSeconds(5))
                    .tryAcquire(command("a", holder))
                    .cache();
            attempt.subscribe(granted -> {}, e -> {});
            awaitWait();
            fixture.redis().clientKill(KillArgs.Builder.typeNormal().skipme());
            // the repeated WAIT succeeds, but it may have reached another master
            RedisFixture.resume(replica);

            assertThatThrownBy(() -> attempt.block(PATIENCE)).isInstanceOf(LockBackendException.class);
            waitUntil("the grant was released", () -> !fixture.isHeld("a"));
        } finally {
            RedisFixture.resume(replica);
        }
    }

    @Test
    @DisplayName("B8: leases of other names are renewed while acquires wait for a replica that is silent")
    void renewsWhileWaiting() {
        LockClient locks = LockClient.create(backend(Duration.ofMinutes(2)));
        LockRequest request =
                LockRequest.of("held").leaseTime(Duration.ofSeconds(100)).renewalInterval(Duration.ofMillis(100));
        List<Lease> leases = get(Flux.range(0, 50)
                .flatMap(i -> locks.acquire(request.name("held" + i)))
                .collectList());
        RedisFixture.pause(replica);
        try {
            Disposable acquires = Flux.range(0, 20)
                    .flatMap(i -> locks.acquire(request.name("a" + i).waitTime(Duration.ofMinutes(2))))
                    .subscribe(granted -> {}, e -> {});
            awaitWait();

            leases.forEach(RenewalProbe::await);

            assertThat(fixture.redis().clientList()).contains("cmd=wait");
            acquires.dispose();
        } finally {
            RedisFixture.resume(replica);
        }
        locks.close().block(PATIENCE);
    }

    @Test
    @DisplayName("D10: one WAIT runs at a time, and it covers all earlier grants")
    void oneWaitCoversAllEarlierGrants() {
        RedisLockBackend backend = backend(Duration.ofMinutes(2));
        Mono<AttemptResult> first =
                backend.tryAcquire(command("first", holder())).cache();
        Map<String, Long> cost;
        RedisFixture.pause(replica);
        try {
            cost = fixture.cost(() -> {
                first.subscribe();
                awaitWait();
                Mono<List<AttemptResult>> others = Flux.range(0, 100)
                        .flatMap(i -> backend.tryAcquire(command("n" + i, holder())))
                        .collectList()
                        .cache();
                others.subscribe();
                RedisFixture.resume(replica);

                assertThat(get(others)).hasSize(100).allMatch(Granted.class::isInstance);
                assertThat(get(first)).isInstanceOf(Granted.class);
            });
        } finally {
            RedisFixture.resume(replica);
        }
        // the others are sent in three calls: the first two alone, and the rest together
        assertThat(cost.get("wait")).isBetween(2L, 4L);
    }

    private void awaitWait() {
        waitUntil(
                "the server waits for the replica",
                () -> fixture.redis().clientList().contains("cmd=wait"));
    }

    @Test
    @DisplayName("D10: a hand-off is confirmed by an attempt")
    void confirmsAHandOffWithAnAttempt() {
        RedisLockBackend backend = backend(PATIENCE);
        LockClient locks = LockClient.create(backend);
        Lease held = get(locks.acquire(LockRequest.of("a")));
        Holder waiter = holder();
        StepVerifier.create(backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> {
                    get(backend.enqueue(command("a", waiter), CHECK));
                    held.release().block(PATIENCE);
                })
                .expectNextMatches(signal -> signal instanceof WaitSignal.HandOff handOff
                        && handOff.holder().equals(waiter))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(get(backend.enqueue(command("a", waiter), CHECK))).isInstanceOf(Granted.class);
        locks.close().block(PATIENCE);
    }

    @Test
    @DisplayName("invalid replica options are rejected at once")
    void rejectsInvalidReplicaOptions() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fixture.backend.replicas(0, PATIENCE))
                .withMessageContaining("1 or more");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fixture.backend.replicas(1, Duration.ZERO))
                .withMessageContaining("at least");
        RedisClusterClient cluster = RedisClusterClient.create(master.uri());
        assertThatThrownBy(() -> RedisLockBackend.create(cluster).replicas(1, PATIENCE))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Cluster");
        cluster.shutdown();
    }
}
