package io.reactivelock.redis;

import static io.reactivelock.BackendChecks.assertClientsExcludeEachOther;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The whole client on Redis, with faults of the server and the network. */
@Tag("full")
class RedisLockClientTest {
    private static final LockRequest REQUEST = LockRequest.of("a").waitTime(PATIENCE);

    private RedisServer server;
    private RedisFixture fixture;
    private LockClient locks;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        fixture = new RedisFixture(server);
        locks = LockClient.create(fixture.backend);
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        fixture.close();
        server.close();
    }

    @Test
    @DisplayName("D1: clients that take turns lose no increment of an unprotected counter, and tokens rise")
    void clientsExcludeEachOtherWithRisingTokens() {
        assertClientsExcludeEachOther(fixture::otherBackend, 600);
    }

    @Test
    @DisplayName("F1: a waiter finds the free lock by itself if no signal arrives")
    void aWaiterFindsTheFreeLockWithoutASignal() {
        try (TcpProxy proxy = TcpProxy.to(server.host(), server.port());
                StatefulRedisConnection<String, String> connection = fixture.client.connect();
                StatefulRedisPubSubConnection<String, String> pubSub =
                        fixture.client.connectPubSub(RedisURI.create(proxy.host(), proxy.port()))) {
            proxy.swallowReplies();
            LockClient deaf = LockClient.create(
                    RedisLockBackend.create(connection, pubSub).keyPrefix(fixture.prefix));
            Lease held = get(locks.acquire(REQUEST));
            Mono<Lease> waiting = deaf.acquire(REQUEST).cache();
            Disposable running = waiting.subscribe();
            waitUntil("it waits", () -> fixture.redis().exists(fixture.waitKey("a")) == 1);

            held.release().block(PATIENCE);

            Lease next = get(waiting);
            assertThat(next.token().value()).isGreaterThan(held.token().value());
            running.dispose();
            proxy.heal();
            deaf.close().block(PATIENCE);
        }
    }

    @Test
    @DisplayName("F2: a waiter gets a dead holder's lock when the lease expires")
    void aWaiterGetsADeadHoldersLock() {
        get(fixture.backend.tryAcquire(new AcquireCommand("a", holder(), Duration.ofMillis(300), 0, 1)));

        Lease lease = get(locks.acquire(REQUEST));

        assertThat(lease.isValid()).isTrue();
        lease.release().block(PATIENCE);
    }

    @Test
    @DisplayName("a server that is too slow is a documented error within the deadline, and leaves no lock")
    void reportsASlowServerWithinTheDeadline() {
        try (TcpProxy proxy = TcpProxy.to(server.host(), server.port())) {
            LockClient far = LockClient.create(RedisLockBackend.create(RedisURI.create(proxy.host(), proxy.port()))
                    .keyPrefix(fixture.prefix));
            get(far.acquire(REQUEST.name("warm")).flatMap(Lease::release));
            proxy.holdReplies();

            StepVerifier.create(far.acquire(
                            REQUEST.leaseTime(Duration.ofMinutes(10)).waitTime(Duration.ofMillis(200))))
                    .expectErrorSatisfies(e -> {
                        assertThat(e).isInstanceOf(LockBackendException.class);
                        assertThat(((LockBackendException) e).isOutcomeUnknown())
                                .isTrue();
                    })
                    .verify(PATIENCE);

            proxy.releaseReplies();
            waitUntil("the lock was released", () -> !fixture.isHeld("a"));
            far.close().block(PATIENCE);
        }
    }

    @Test
    @DisplayName("a server that is down is a documented error within the deadline")
    void reportsAnUnreachableServerWithinTheDeadline() {
        RedisServer stopped = RedisServer.start();
        LockClient client = LockClient.create(
                RedisLockBackend.create(stopped.uri()),
                LockClientOptions.defaults().disposeTimeout(Duration.ofMillis(100)));
        stopped.close();

        StepVerifier.create(client.acquire(REQUEST.waitTime(Duration.ofMillis(300))))
                .expectErrorSatisfies(e -> {
                    assertThat(e).isInstanceOf(LockBackendException.class);
                    assertThat(((LockBackendException) e).isTransient()).isTrue();
                })
                .verify(PATIENCE);
        client.close().block(PATIENCE);
    }

    @Test
    @DisplayName("G2: an undelivered lease is released, whenever its acquire is cancelled")
    void releasesAnUndeliveredLease() {
        // connects first, or all acquires would be cancelled before the server sees one
        get(locks.acquire(REQUEST).flatMap(Lease::release));
        Long taken = Flux.range(0, 3_000)
                .flatMap(
                        i -> locks.acquire(LockRequest.of("n" + i % 200))
                                .flatMap(Lease::release)
                                .takeUntilOther(Mono.delay(Duration.ofNanos(10_000L * (i * 37 % 2_000)))),
                        100)
                .count()
                .block(PATIENCE);

        assertThat(taken).isLessThan(3_000);
        // each of these queues behind the cancelled acquires
        Flux.range(0, 200)
                .flatMap(i -> locks.acquire(LockRequest.of("n" + i)).flatMap(Lease::release), 200)
                .blockLast(PATIENCE);
        waitUntil(
                "no lock and no queue is left",
                () -> fixture.held().isEmpty()
                        && fixture.keys(fixture.prefix + ":*:wait").isEmpty());
    }
}
