package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.RedisExtension;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** G10: the connections have broken, and Lettuce's back-off outlasts the test, as after a long outage. */
@Tag("full")
class RedisReconnectTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private final ClientResources resources = ClientResources.builder()
            .reconnectDelay(Delay.constant(Duration.ofHours(1)))
            .build();
    private TcpProxy proxy;
    private RedisClient client;
    private RedisLockBackend backend;

    @BeforeEach
    void breakTheConnections() {
        proxy = TcpProxy.to(REDIS.server().host(), REDIS.server().port());
        client = RedisClient.create(resources, RedisURI.create(proxy.host(), proxy.port()));
        AtomicInteger broken = new AtomicInteger();
        client.addListener(new RedisConnectionStateListener() {
            @Override
            public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
                broken.incrementAndGet();
            }
        });
        backend = RedisLockBackend.create(client).keyPrefix(UUID.randomUUID().toString());
        backend.connect().block(PATIENCE);
        proxy.cut(Cut.FIN);
        waitUntil("the client has noticed", () -> broken.get() == 3);
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        proxy.close();
        RedisFixture.shutdownAfterCuts(client);
        resources.shutdown(1, 2_000, TimeUnit.MILLISECONDS).syncUninterruptibly();
    }

    @Test
    void opensAllConnectionsForAnAttempt() {
        assertThat(get(backend.tryAcquire(command("a", holder())))).isInstanceOf(Granted.class);

        waitUntil("the other connections follow", () -> proxy.connections().size() == 3);
    }

    @Test
    void opensAConnectionForARenewal() {
        assertThat(get(backend.renew(List.of(renewal("a", holder()))).last())).isInstanceOf(RenewalResult.Lost.class);
    }

    @Test
    void opensAConnectionForANote() {
        assertThat(get(backend.notes().orElseThrow().write("a", 1, "text", LEASE)))
                .isTrue();
    }

    @Test
    void triesAgainForTheNextAttempt() {
        proxy.refuse();
        assertNotConnected();
        proxy.heal();

        assertThat(get(backend.tryAcquire(command("a", holder())))).isInstanceOf(Granted.class);
    }

    @Test
    void endsTheWaitForASilentServer() {
        proxy.swallowRequests();

        assertNotConnected();
    }

    private void assertNotConnected() {
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> get(backend.tryAcquire(command("a", holder()))))
                .withMessageContaining("not connected")
                .matches(e -> e.kind() == Kind.TRANSIENT);
    }
}
