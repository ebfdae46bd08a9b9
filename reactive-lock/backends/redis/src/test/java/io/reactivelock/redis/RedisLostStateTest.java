package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Later requests still work if a client dies, or a key expires or is evicted, between any two requests. */
@Tag("full")
class RedisLostStateTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static final Duration SHORT = Duration.ofMillis(200);

    @AutoClose
    private final RedisFixture fixture = new RedisFixture(REDIS.server());

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("I8: an attempt gets permits after the death of a client that held some and waited for more")
    void grantsAfterTheDeathOfAClient(boolean wouldWait) {
        WaitQueue dead = permits(fixture.otherBackend());
        for (int i = 0; i < 5; i++) {
            get(dead.enqueue(command("gpu", holder(), SHORT, 2), CHECK));
        }
        // a client that has not subscribed so long after its attempt counts as dead
        Duration late = fixture.serverTime().plusMillis(1_100);
        waitUntil("time passes", () -> fixture.serverTime().compareTo(late) > 0);

        AcquireCommand attempt = command("gpu", holder(), RedisFixture.LEASE, 2);
        LockBackend living = fixture.backend.permits().orElseThrow();
        assertThat(get(wouldWait ? permits(fixture.backend).enqueue(attempt, CHECK) : living.tryAcquire(attempt)))
                .isInstanceOf(Granted.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ":wait", ":waiters"})
    @DisplayName("A7, D5: a lock survives the loss of any of its keys at any moment")
    void locksSurviveTheLossOfAKey(String key) {
        RedisLockBackend backend = fixture.plainBackend().claimTime(SHORT);
        survivesTheLossOf(key, backend, backend);
    }

    @ParameterizedTest
    @ValueSource(strings = {":permits", ":permits:wait", ":permits:waiters"})
    @DisplayName("I8, D5: permits survive the loss of any of their keys at any moment")
    void permitsSurviveTheLossOfAKey(String key) {
        RedisLockBackend backend = fixture.plainBackend().claimTime(SHORT);
        survivesTheLossOf(key, backend.permits().orElseThrow(), permits(backend));
    }

    private void survivesTheLossOf(String key, LockBackend backend, WaitQueue queue) {
        for (int lostAfter = 0; lostAfter < 9; lostAfter++) {
            String name = "lost:" + lostAfter;
            List<Holder> holders = IntStream.range(0, 4).mapToObj(i -> holder()).toList();
            List<Runnable> steps = List.of(
                    () -> get(queue.enqueue(command(name, holders.get(0), SHORT, 1), CHECK)),
                    () -> get(queue.enqueue(command(name, holders.get(1), SHORT, 1), CHECK)),
                    () -> get(queue.enqueue(command(name, holders.get(2), SHORT, 1), CHECK)),
                    () -> get(backend.renew(List.of(new Renewal(name, holders.get(0), SHORT)))
                            .next()),
                    () -> get(backend.release(name, holders.get(0))),
                    () -> get(queue.enqueue(command(name, holders.get(1), SHORT, 1), CHECK)),
                    () -> get(backend.tryAcquire(command(name, holders.get(3), SHORT, 1))),
                    () -> get(queue.leave(name, holders.get(1)).thenReturn(true)),
                    () -> get(queue.enqueue(command(name, holders.get(3), SHORT, 1), CHECK)));
            for (int step = 0; step < steps.size(); step++) {
                steps.get(step).run();
                if (step == lostAfter) {
                    fixture.redis().del(fixture.lockKey(name) + key);
                }
            }
            Holder last = holder();
            waitUntil("the lock comes free after the loss of " + key + " behind step " + lostAfter, () -> {
                AttemptResult result = get(queue.enqueue(command(name, last, SHORT, 1), CHECK));
                return result instanceof Granted;
            });
        }
    }

    @Test
    @DisplayName("I8: an empty queue leaves no key behind")
    void leavesNoQueueBehind() {
        WaitQueue queue = permits(fixture.backend);
        List<Holder> holders = IntStream.range(0, 3).mapToObj(i -> holder()).toList();
        holders.forEach(each -> get(queue.enqueue(command("gpu", each, RedisFixture.LEASE, 1), CHECK)));
        assertThat(fixture.keys(fixture.prefix + "*")).hasSize(3);

        holders.forEach(each -> queue.leave("gpu", each).block(PATIENCE));

        assertThat(fixture.keys(fixture.prefix + "*")).containsExactly(fixture.lockKey("gpu") + ":permits");
    }

    private static WaitQueue permits(RedisLockBackend backend) {
        return backend.permits().orElseThrow().waitQueue().orElseThrow();
    }

    private static AcquireCommand command(String name, Holder holder, Duration leaseTime, int limit) {
        return new AcquireCommand(name, holder, leaseTime, 0, 1, new Permits(1, limit));
    }
}
