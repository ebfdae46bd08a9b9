package io.reactivelock.vertx;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.testservers.RedisExtension;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.blockhound.BlockingOperationError;

@DisplayName("G1: the client blocks no event loop that Vert.x shares with Lettuce")
@Tag("long")
@Tag("blocking-calls")
class EventLoopBlockingTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private final WatchedEventLoops loops = new WatchedEventLoops();
    private final Vertx vertx = loops.vertx();
    private final ClientResources resources = VertxEventLoops.clientResources(vertx);
    private final RedisClient redis =
            RedisClient.create(resources, REDIS.server().uri());
    private final VertxLockClient locks = client();

    @BeforeAll
    static void install() {
        WatchedEventLoops.install();
    }

    @AfterEach
    void close() {
        locks.close().await();
        redis.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        resources.shutdown(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
        vertx.close().await();
    }

    @Test
    @DisplayName("control: a blocking call is detected")
    void detectsABlockingCall() {
        assertThatThrownBy(() -> loops.call(() -> {
                    LockSupport.parkNanos(1);
                    return Future.succeededFuture();
                }))
                .isInstanceOf(BlockingOperationError.class);
    }

    @Test
    @DisplayName("control: a long computation is detected")
    void detectsALongComputation() {
        long turns = loops.call(() -> {
            long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
            long turn = 0;
            while (loops.blocked().isEmpty() && System.nanoTime() - end < 0) {
                turn++;
            }
            return Future.succeededFuture(turn);
        });
        assertThat(turns).isPositive();
        assertThat(loops.blocked()).isNotEmpty();
    }

    @Test
    @DisplayName("no call blocks, from the first acquire to close")
    void doesNotBlock() {
        VertxLockClient first = client();
        VertxLockClient second = client();
        assertThat(loops.call(() -> useEveryCall(first))).containsExactly(false, false);
        // The first run loads classes, which can be slow.
        loops.blocked().clear();

        assertThat(loops.call(() -> useEveryCall(second))).containsExactly(false, false);
        assertThat(loops.blocked()).isEmpty();
    }

    private VertxLockClient client() {
        return VertxLockClient.create(
                vertx,
                RedisLockBackend.create(redis),
                LockClientOptions.defaults().disposeTimeout(PATIENCE));
    }

    private Future<List<Boolean>> useEveryCall(VertxLockClient client) {
        LockRequest request = LockRequest.of("life")
                .leaseTime(Duration.ofMinutes(10))
                .renewalInterval(Duration.ofMillis(30))
                .waitTime(Duration.ofMinutes(2));
        return Future.all(IntStream.range(0, 50)
                        .mapToObj(i -> client.withLock(request, lease -> vertx.timer(1)))
                        .toList())
                .compose(contended -> client.acquire(request))
                .compose(held -> vertx.timer(100)
                        .compose(renewed -> client.acquire(request.waitTime(Duration.ofMillis(30))))
                        .otherwiseEmpty()
                        .compose(timedOut -> client.tryAcquire(request))
                        .compose(busy -> held.release()))
                .compose(free -> client.acquire(request.maxHold(Duration.ofMillis(50))))
                .compose(lease -> lease.lost().compose(lost -> lease.release()))
                .compose(gone -> client.acquire(request)
                        .compose(last -> client.close().compose(closed -> last.release()))
                        .map(last -> List.of(gone, last)));
    }
}
