package io.reactivelock.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.testservers.RedisExtension;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxInternal;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@DisplayName("Lettuce on the event loops of Vert.x")
@Tag("full")
class VertxEventLoopsTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static final LockRequest REQUEST = LockRequest.of("shared-loops").waitTime(Duration.ofMinutes(2));

    private final Vertx vertx =
            Vertx.vertx(new VertxOptions().setEventLoopPoolSize(3).setPreferNativeTransport(true));

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private void use(RedisClient redis) {
        VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create(redis));
        Future.all(IntStream.range(0, 100)
                        .mapToObj(i -> locks.withLock(REQUEST, lease -> Future.succeededFuture()))
                        .toList())
                .await();
        locks.close().await();
    }

    private static Set<String> threads(String prefix) {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith(prefix))
                .collect(Collectors.toSet());
    }

    @Test
    @DisplayName("starts only its timer thread, and leaves the event loops running when it shuts down")
    void startsOnlyATimerThreadAndLeavesTheEventLoopsRunning() {
        Set<String> before = threads("lettuce-");
        ClientResources resources = VertxEventLoops.clientResources(vertx);
        RedisClient redis = RedisClient.create(resources, REDIS.server().uri());
        use(redis);
        Set<String> started = threads("lettuce-");
        started.removeAll(before);
        assertThat(started).allMatch(name -> name.startsWith("lettuce-timer")).hasSize(1);

        redis.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        resources.shutdown(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
        assertThat(resources.eventLoopGroupProvider().threadPoolSize()).isEqualTo(3);
        assertThat(((VertxInternal) vertx).nettyEventLoopGroup().isShuttingDown())
                .isFalse();

        RedisClient own = RedisClient.create(REDIS.server().uri());
        before = threads("lettuce-");
        use(own);
        started = threads("lettuce-");
        started.removeAll(before);
        assertThat(started).hasSizeGreaterThan(1);
        own.shutdown(Duration.ZERO, Duration.ofSeconds(2));
    }

    @Test
    @DisplayName("is refused if Lettuce and Vert.x use different transports")
    void rejectsDifferentTransports() {
        Vertx other = Vertx.vertx(new VertxOptions().setPreferNativeTransport(!vertx.isNativeTransportEnabled()));
        try {
            assumeTrue(
                    other.isNativeTransportEnabled() != vertx.isNativeTransportEnabled(), "needs a native transport");
            assertThatThrownBy(() -> VertxEventLoops.clientResources(other))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("only on the same transport");
        } finally {
            other.close().await();
        }
    }
}
