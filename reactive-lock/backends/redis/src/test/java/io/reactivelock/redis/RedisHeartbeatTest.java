package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.test.StepVerifier;

/** Any client's heartbeat passes locks on to waiters that send no attempts. */
@Tag("full")
class RedisHeartbeatTest {
    private static final Duration SHORT = Duration.ofMillis(10);
    private static final Duration SILENCE = Duration.ofMinutes(1);

    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    @AutoClose
    private final RedisFixture fixture = new RedisFixture(REDIS.server());

    @Test
    @DisplayName("F1: a client receives its heartbeat, or a recheck if the server has forgotten it")
    void aClientReceivesItsHeartbeatOrARecheck() {
        StepVerifier.create(fixture.backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(this::beat)
                .expectNext(new WaitSignal.Recheck())
                .then(this::beat)
                .expectNext(new WaitSignal.Heartbeat())
                .then(() -> fixture.redis().del(fixture.backend.channel()))
                .then(this::beat)
                .expectNext(new WaitSignal.Recheck())
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("F1: each dead waiter that gets the lock delays the others by one claim time")
    void handsOnAnUnclaimedLock() {
        RedisLockBackend hasty = fixture.backend.claimTime(SHORT);
        Holder owner = holder();
        Holder last = holder();
        fixture.enqueue("a", owner);
        for (int i = 0; i < 2; i++) {
            get(hasty.enqueue(command("a", holder()), SILENCE));
        }
        get(fixture.backend.enqueue(command("a", last), SILENCE));

        fixture.release("a", owner);

        awaitHeartbeatThatGrants("a", last);
        assertThat(fixture.redis().exists(fixture.waitKey("a"))).isZero();
    }

    @Test
    @DisplayName("F2: a silent waiter gets the lock when a shortened lease ends")
    void handsOnAfterAShortenedLease() {
        Holder owner = holder();
        Holder waiter = holder();
        fixture.enqueue("a", owner);
        get(fixture.backend.enqueue(command("a", waiter), SILENCE));

        assertThat(get(fixture.backend
                        .renew(List.of(new Renewal("a", owner, SHORT)))
                        .next()))
                .isInstanceOf(RenewalResult.Renewed.class);

        awaitHeartbeatThatGrants("a", waiter);
    }

    @Test
    @DisplayName("B3: a heartbeat leaves a renewed lease alone, and checks it again at its end")
    void keepsARenewedLease() {
        Holder owner = holder();
        Holder winner = holder();
        fixture.enqueue("a", owner);
        get(fixture.otherBackend().enqueue(command("a", winner), SILENCE));
        fixture.enqueue("a", holder());
        fixture.release("a", owner);
        assertThat(fixture.enqueue("a", winner)).isInstanceOf(Granted.class); // the waiter confirms with an attempt
        // makes the check due that the hand-off has planned for the end of its claim time
        Duration claimed = fixture.serverTime();
        assertThat(dueAt("a")).isPositive();
        fixture.redis().zadd(watched(), claimed.toNanos() / 1e3, fixture.lockKey("a"));
        Duration due = dueAt("a");

        waitUntil("the heartbeat has looked", () -> {
            beat();
            return dueAt("a").compareTo(due) > 0;
        });

        assertThat(fixture.stored("a").holder()).isEqualTo(winner);
        assertThat(dueAt("a").minus(claimed)).isGreaterThan(LEASE.dividedBy(2));
    }

    @Test
    @DisplayName("one heartbeat hands on all expired locks, a hundred per call")
    void oneHeartbeatHandsOnAllExpiredLocks() {
        List<String> names = IntStream.range(0, 250).mapToObj(i -> "n" + i).toList();
        Holder waiter = holder();
        for (String name : names) {
            Holder owner = holder();
            fixture.enqueue(name, owner);
            get(fixture.backend.enqueue(command(name, waiter), SILENCE));
            get(fixture.backend.renew(List.of(new Renewal(name, owner, SHORT))).next());
        }
        Duration due = dueAt("n249");
        waitUntil("all have ended", () -> fixture.serverTime().compareTo(due) > 0);

        beat();

        assertThat(names).allMatch(name -> waiter.equals(fixture.stored(name).holder()));
        assertThat(fixture.redis().zcard(watched())).isZero();
    }

    @Test
    @DisplayName("F1: a release skips the waiters of a silent client in the same step")
    void skipsSilentClients() {
        Holder owner = holder();
        Holder alive = holder();
        fixture.enqueue("a", owner);
        RedisLockBackend dead = enqueueAtAnother("a", 7);
        get(fixture.backend.enqueue(command("a", alive), SILENCE));
        fixture.fallSilent(dead, "a");

        fixture.release("a", owner);

        assertThat(fixture.stored("a").holder()).isEqualTo(alive);
        get(dead.close().thenReturn(true));
    }

    @Test
    @DisplayName("F1: one call skips a limited number of dead waiters, and later heartbeats skip the rest")
    void skipsManyDeadWaiters() {
        Holder owner = holder();
        Holder alive = holder();
        fixture.enqueue("a", owner);
        RedisLockBackend dead = enqueueAtAnother("a", 70);
        get(fixture.backend.enqueue(command("a", alive), SILENCE));
        fixture.fallSilent(dead, "a");

        fixture.release("a", owner);

        assertThat(fixture.redis().zcard(fixture.waitKey("a"))).isEqualTo(7);
        assertThat(fixture.isHeld("a")).isFalse();
        beat();
        assertThat(fixture.stored("a").holder()).isEqualTo(alive);
        get(dead.close().thenReturn(true));
    }

    @Test
    @DisplayName("a silent waiter keeps its place while its client sends heartbeats")
    void keepsItsTurnWhileItLives() {
        Holder owner = holder();
        fixture.enqueue("a", owner);
        RedisLockBackend living = fixture.otherBackend();
        Holder first = holder();
        get(living.enqueue(command("a", first), SILENCE));
        get(fixture.backend.enqueue(command("a", holder()), SILENCE));
        fixture.fallSilent(living, "a");
        get(living.heartbeat().orElseThrow().thenReturn(true));

        fixture.release("a", owner);

        assertThat(fixture.stored("a").holder()).isEqualTo(first);
        get(living.close().thenReturn(true));
    }

    @Test
    @DisplayName("G7: a lock without waiters leaves the watched set")
    void stopsWatchingALockWithoutWaiters() {
        handsOnAnUnclaimedLock();
        assertThat(fixture.redis().pttl(watched())).isNotEqualTo(-1);
        assertThat(fixture.redis().pttl(fixture.backend.channel())).isNotEqualTo(-1);
    }

    private RedisLockBackend enqueueAtAnother(String name, int waiters) {
        RedisLockBackend other = fixture.otherBackend();
        for (int i = 0; i < waiters; i++) {
            get(other.enqueue(command(name, holder()), SILENCE));
        }
        return other;
    }

    private void beat() {
        get(fixture.backend.heartbeat().orElseThrow().thenReturn(true));
    }

    private void awaitHeartbeatThatGrants(String name, Holder holder) {
        waitUntil("it was handed on", () -> {
            beat();
            return holder.equals(fixture.stored(name).holder());
        });
    }

    private String watched() {
        return fixture.prefix + ":watched";
    }

    /** Returns the server time at which a heartbeat checks the lock. */
    private Duration dueAt(String name) {
        Double score = fixture.redis().zscore(watched(), fixture.lockKey(name));
        return score == null ? Duration.ZERO : ScriptFormat.ofMicros(score.longValue());
    }
}
