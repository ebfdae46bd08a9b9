package io.reactivelock.vertx;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("G17: a store that replies on the caller's thread does not overflow the event loop's stack")
class DeepNestingTest {
    private static final int LEVELS = 1_000;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final VertxLockClient locks = VertxLockClient.create(vertx, store);

    @AfterEach
    void close() throws TimeoutException {
        vertx.close().await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    void grantsAndReleasesNestedLocks() throws TimeoutException {
        assertThat(onEventLoop(() -> nested(0))).isEqualTo(LEVELS);
        assertThat(store.heldBy(named(0).name())).isEmpty();
    }

    @Test
    void runsALoopThatContinuesFromEachResult() throws TimeoutException {
        Promise<Integer> end = Promise.promise();

        assertThat(onEventLoop(() -> {
                    loop(0, end);
                    return end.future();
                }))
                .isEqualTo(10 * LEVELS);
    }

    private Future<Integer> nested(int level) {
        return level == LEVELS
                ? Future.succeededFuture(level)
                : locks.withLock(named(level), lease -> nested(level + 1));
    }

    private void loop(int round, Promise<Integer> end) {
        if (round == 10 * LEVELS) {
            end.complete(round);
        } else {
            locks.acquire(named(0))
                    .compose(VertxLease::release)
                    .onComplete(released -> loop(round + 1, end), end::fail);
        }
    }

    private static LockRequest named(int level) {
        return LockRequest.of("level:" + level).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
    }

    private int onEventLoop(Supplier<Future<Integer>> call) throws TimeoutException {
        Promise<Integer> result = Promise.promise();
        vertx.runOnContext(nothing -> call.get().onComplete(result));
        return result.future().await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }
}
