package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.CLAIM;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.KillArgs;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.spi.WaitSignal.HandOff;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

@Tag("full")
class RedisWaitQueueTest {
    private static final WaitSignal RECHECK = new WaitSignal.Recheck();
    private static final String PROBE = "000000000000000000000000000000ff 1 1 0 1000 1";

    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    @AutoClose
    private final RedisFixture fixture = new RedisFixture(REDIS.server());

    @Test
    void callsTheWaitersInOrder() {
        Holder owner = holder();
        Holder first = holder();
        Holder second = holder();
        long ownersToken = token(fixture.enqueue("a", owner));

        StepVerifier.create(fixture.backend.signals())
                .expectNext(RECHECK)
                .then(() -> {
                    assertThat(fixture.enqueue("a", first)).isInstanceOf(Queued.class);
                    assertThat(fixture.enqueue("a", second)).isInstanceOf(Queued.class);
                    // a repeated attempt keeps its place
                    assertThat(fixture.enqueue("a", first)).isInstanceOf(Queued.class);
                    fixture.release("a", owner);
                })
                .expectNextMatches(handOffTo(first))
                .then(() -> {
                    assertThat(token(fixture.enqueue("a", first))).isGreaterThan(ownersToken);
                    fixture.release("a", first);
                })
                .expectNextMatches(handOffTo(second))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(fixture.redis().exists(fixture.waitKey("a"))).isZero();
    }

    @Test
    @DisplayName("the queue expires without waiters, and each attempt extends it")
    void queueExpires() {
        fixture.enqueue("a", holder());
        Holder waiter = holder();
        fixture.enqueue("a", waiter);
        long full = CHECK.multipliedBy(3).plusMinutes(10).toMillis();
        assertThat(fixture.redis().pttl(fixture.waitKey("a"))).isBetween(full - 60_000, full);

        fixture.redis().pexpire(fixture.waitKey("a"), 60_000);
        fixture.enqueue("a", waiter);

        assertThat(fixture.redis().pttl(fixture.waitKey("a"))).isGreaterThan(60_000);
    }

    @Test
    @DisplayName("F1: the queue outlives the longest check interval, even if later waiters have shorter ones")
    void theQueueOutlivesTheLongestCheckInterval() {
        Duration silence = Duration.ofMinutes(20);
        fixture.tryAcquire("a", holder());
        get(fixture.backend.enqueue(command("a", holder()), silence));
        fixture.enqueue("a", holder());

        for (String key : List.of(fixture.waitKey("a"), fixture.waitersKey("a"))) {
            assertThat(fixture.redis().pttl(key))
                    .isGreaterThan(silence.multipliedBy(3).toMillis());
        }
    }

    @Test
    @DisplayName("a plain attempt does not enter the queue")
    void tryDoesNotEnter() {
        fixture.enqueue("a", holder());
        fixture.tryAcquire("a", holder());

        assertThat(fixture.redis().exists(fixture.waitKey("a"))).isZero();
    }

    @Test
    @DisplayName("a release grants the lock to the next waiter in the same step, for the claim time")
    void grantsTheLockToTheNext() {
        Holder owner = holder();
        Holder waiter = holder();
        Holder stranger = holder();
        long ownersToken = token(fixture.enqueue("a", owner));
        assertThat(fixture.enqueue("a", waiter)).isInstanceOf(Queued.class);

        HandOff handOff = handOff(() -> fixture.release("a", owner));

        assertThat(handOff.holder()).isEqualTo(waiter);
        long handed = fixture.stored("a").token();
        assertThat(handed).isGreaterThan(ownersToken);
        assertThat(fixture.leaseLeft("a")).isBetween(0L, CLAIM.toMillis());
        Busy busy = (Busy) fixture.tryAcquire("a", stranger);
        assertThat(busy.remaining()).isLessThanOrEqualTo(CLAIM);

        assertThat(get(fixture.backend.renew(List.of(renewal("a", waiter))).collectList()))
                .containsExactly(new RenewalResult.Renewed(waiter, LEASE));
        assertThat(fixture.leaseLeft("a")).isGreaterThan(CLAIM.toMillis());
        assertThat(fixture.enqueue("a", waiter)).isEqualTo(new Granted(handed, 1, false, LEASE));
        assertThat(fixture.release("a", owner)).isTrue();
        assertThat(fixture.release("a", waiter)).isTrue();
        assertThat(fixture.isHeld("a")).isFalse();
    }

    @Test
    @DisplayName("the claim time is an option, within bounds")
    void claimTimeIsAnOption() {
        Holder owner = holder();
        RedisLockBackend patient = fixture.backend.claimTime(Duration.ofSeconds(50));
        fixture.enqueue("a", owner);
        get(patient.enqueue(command("a", holder()), CHECK));

        fixture.release("a", owner);

        assertThat(fixture.leaseLeft("a")).isBetween(1_001L, 50_000L);
        fixture.enqueue("b", owner);
        get(fixture.plainBackend().enqueue(command("b", holder()), CHECK));
        fixture.release("b", owner);
        assertThat(fixture.leaseLeft("b")).as("a second by default").isLessThanOrEqualTo(1_000);

        for (Duration wrong : List.of(Duration.ofMillis(9), Duration.ofSeconds(61))) {
            assertThatThrownBy(() -> fixture.backend.claimTime(wrong))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("claim time must be from 10ms to 1m");
        }
    }

    @Test
    @DisplayName("a claim time is limited by the waiter's lease time")
    void limitsTheClaimTimeToTheLeaseTime() {
        Holder owner = holder();
        Holder waiter = holder();
        fixture.enqueue("a", owner);
        get(fixture.backend.enqueue(new AcquireCommand("a", waiter, Duration.ofMillis(300), 0, 1), CHECK));

        HandOff handOff = handOff(() -> fixture.release("a", owner));

        assertThat(handOff.holder()).isEqualTo(waiter);
        assertThat(fixture.leaseLeft("a")).isLessThanOrEqualTo(300);
    }

    @Test
    @DisplayName(
            "F3: an attempt extends a running claim and reports other waiters, but revives no claim that has ended")
    void confirmsOnlyARunningClaim() {
        Duration claim = Duration.ofMinutes(1);
        Duration lease = Duration.ofHours(1);
        RedisLockBackend patient = fixture.backend.claimTime(claim);
        Function<Holder, AttemptResult> ask =
                holder -> get(patient.enqueue(new AcquireCommand("a", holder, lease, 0, 1), claim));
        Holder owner = holder();
        Holder first = holder();
        Holder late = holder();
        Holder last = holder();
        assertThat(ask.apply(owner)).isInstanceOf(Granted.class);
        for (Holder waiter : List.of(first, late, last)) {
            assertThat(ask.apply(waiter)).isInstanceOf(Queued.class);
        }

        fixture.release("a", owner);
        long handed = fixture.stored("a").token();
        assertThat(ask.apply(first)).isEqualTo(new Granted(handed, 1, true, lease));
        assertThat(fixture.leaseLeft("a")).isGreaterThan(claim.toMillis());

        fixture.release("a", first);
        fixture.expire("a");
        assertThat(ask.apply(late)).isInstanceOf(Queued.class);
        assertThat(fixture.stored("a").holder()).isEqualTo(last);

        fixture.release("a", last);
        handed = fixture.stored("a").token();
        assertThat(ask.apply(late)).isEqualTo(new Granted(handed, 1, false, lease));
    }

    @Test
    @DisplayName("D4: a hand-off uses the floor and the token count of the waiter's last attempt")
    void grantsTheLastRequestedTerms() {
        Holder owner = holder();
        Holder waiter = holder();
        Holder next = holder();
        long floor = 9_100_000_000_000_000_000L;
        fixture.enqueue("a", owner);
        fixture.enqueue("a", waiter);
        fixture.enqueue("a", next);
        get(fixture.backend.enqueue(new AcquireCommand("a", waiter, LEASE, floor, 16), CHECK));

        HandOff handOff = handOff(() -> fixture.release("a", owner));

        assertThat(handOff.holder()).isEqualTo(waiter);
        assertThat(token(fixture.enqueue("a", waiter))).isEqualTo(floor + 1);
        assertThat(handOff(() -> fixture.release("a", waiter)).holder()).isEqualTo(next);
        assertThat(fixture.enqueue("a", next)).isEqualTo(new Granted(floor + 17, 1, false, LEASE));
    }

    @Test
    @DisplayName("a free lock with a queue goes to its first waiter, also if another holder makes the attempt")
    void noAttemptOvertakes() {
        Holder first = holder();
        Holder second = holder();
        fixture.enqueue("a", holder());
        fixture.enqueue("a", first);
        fixture.enqueue("a", second);
        fixture.expire("a"); // the lease of the owner ends

        assertThat(handOff(() -> assertThat(fixture.tryAcquire("a", holder())).isInstanceOf(Busy.class))
                        .holder())
                .isEqualTo(first);
        fixture.expire("a"); // the waiter that got the lock has died
        assertThat(handOff(() -> assertThat(fixture.enqueue("a", first)).isInstanceOf(Queued.class))
                        .holder())
                .isEqualTo(second);
        fixture.expire("a");
        assertThat(fixture.enqueue("a", first)).isInstanceOf(Granted.class);
        assertThat(fixture.leaseLeft("a")).isGreaterThan(CLAIM.toMillis());
        assertNothingWaits("a");
    }

    @Test
    @DisplayName("a new waiter keeps its turn although its client has not subscribed yet")
    void waitsForANewWaiter() {
        Holder owner = holder();
        Holder first = holder();
        fixture.enqueue("a", owner);
        fixture.enqueue("a", first);
        fixture.enqueue("a", holder());

        fixture.release("a", owner);

        assertThat(fixture.stored("a").holder()).isEqualTo(first);
        assertThat(fixture.enqueue("a", first)).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("F1: waiters that stay silent for three check intervals lose their place when it is their turn")
    void dropsSilentWaiters() {
        Holder owner = holder();
        Holder alive = holder();
        fixture.enqueue("a", owner);
        Queued told = (Queued) get(fixture.backend.enqueue(command("a", holder()), Duration.ofMillis(10)));
        assertThat(told.checkAfter()).isEqualTo(Duration.ofMillis(10));
        fixture.enqueue("a", alive);
        Duration silent = fixture.serverTime().plusMillis(30);
        waitUntil("it was silent for too long", () -> fixture.serverTime().compareTo(silent) > 0);

        assertThat(handOff(() -> fixture.release("a", owner)).holder()).isEqualTo(alive);
    }

    @Test
    @DisplayName("waiters further back may stay silent for longer")
    void asksLessOftenFurtherBack() {
        fixture.enqueue("a", holder());
        List<Duration> intervals = get(Flux.range(0, 17)
                .concatMap(i -> fixture.backend.enqueue(command("a", holder()), CHECK))
                .map(result -> ((Queued) result).checkAfter())
                .collectList());

        assertThat(intervals)
                .startsWith(CHECK, CHECK.multipliedBy(9).dividedBy(8))
                .isSorted();
        assertThat(intervals.get(8)).isEqualTo(CHECK.multipliedBy(2));
        assertThat(intervals.get(16)).isEqualTo(CHECK.multipliedBy(3));
    }

    @Test
    @DisplayName("a holder that is also in the queue hands on to the next waiter, not to itself")
    void doesNotHandOnToItself() {
        Holder owner = holder();
        Holder first = holder();
        Holder second = holder();
        fixture.enqueue("a", owner);
        fixture.enqueue("a", first);
        fixture.redis().del(fixture.lockKey("a")); // an eviction loses the mark for waiters
        assertThat(fixture.enqueue("a", first)).isInstanceOf(Granted.class);
        fixture.enqueue("a", second);

        assertThat(handOff(() -> fixture.release("a", first)).holder()).isEqualTo(second);
    }

    @Test
    @DisplayName("F5: leaving removes the waiter, and causes no hand-off while the lock is held")
    void leavesTheQueue() {
        Holder owner = holder();
        Holder waiter = holder();
        Holder next = holder();
        fixture.enqueue("a", owner);
        StepVerifier.create(fixture.backend.signals())
                .expectNext(RECHECK)
                .then(() -> {
                    fixture.enqueue("a", waiter);
                    fixture.enqueue("a", next);
                    fixture.backend.leave("a", waiter).block(PATIENCE);
                    fixture.backend.leave("a", waiter).block(PATIENCE);
                    assertThat(fixture.redis().zcard(fixture.waitKey("a"))).isEqualTo(1);
                    fixture.release("a", owner);
                })
                .expectNextMatches(handOffTo(next))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(fixture.redis().exists(fixture.waitKey("a"))).isZero();
    }

    @Test
    @DisplayName("F5: leaving releases a grant")
    void leavesTheLock() {
        Holder waiter = holder();
        fixture.enqueue("a", waiter);

        fixture.backend.leave("a", waiter).block(PATIENCE);

        assertThat(fixture.isHeld("a")).isFalse();
    }

    @Test
    @DisplayName("F5: a hand-off that crosses a leave goes to the next waiter")
    void handsOnATurn() {
        Holder owner = holder();
        Holder leaving = holder();
        Holder next = holder();
        fixture.enqueue("a", owner);
        StepVerifier.create(fixture.backend.signals())
                .expectNext(RECHECK)
                .then(() -> {
                    fixture.enqueue("a", leaving);
                    fixture.enqueue("a", next);
                    fixture.release("a", owner);
                })
                .expectNextMatches(handOffTo(leaving))
                .then(() -> fixture.backend.leave("a", leaving).block(PATIENCE))
                .expectNextMatches(handOffTo(next))
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("A9: a foreign value in the queue fails waiters, but not a release")
    void aForeignQueueFailsWaitersButNotARelease() {
        Holder owner = holder();
        fixture.redis().set(fixture.waitKey("a"), "mine");
        assertThat(fixture.enqueue("a", owner)).isInstanceOf(Granted.class);

        StepVerifier.create(fixture.backend.enqueue(command("a", holder()), CHECK))
                .verifyErrorSatisfies(e ->
                        assertThat(((LockBackendException) e).kind()).isEqualTo(LockBackendException.Kind.PERMANENT));
        assertThat(fixture.release("a", owner)).isTrue();
        assertThat(fixture.isHeld("a")).isFalse();
        assertThat(fixture.redis().get(fixture.waitKey("a"))).isEqualTo("mine");
    }

    @Test
    @DisplayName("A9: a release does not overwrite a foreign value that replaced the lock, and grants nothing")
    void handOffOverwritesNothing() {
        fixture.enqueue("a", holder());
        fixture.enqueue("a", holder());
        fixture.redis().del(fixture.lockKey("a"));
        fixture.redis().lpush(fixture.lockKey("a"), "mine");
        StepVerifier.create(fixture.backend.signals())
                .expectNext(RECHECK)
                .then(() -> {
                    fixture.backend.leave("a", holder()).block(PATIENCE);
                    fixture.redis().publish(fixture.backend.channel(), PROBE);
                })
                .expectNextMatches(handOffTo(Holder.parse(PROBE.substring(0, 32))))
                .thenCancel()
                .verify(PATIENCE);

        assertThat(fixture.redis().lrange(fixture.lockKey("a"), 0, -1)).containsExactly("mine");
    }

    @Test
    @DisplayName("F5: a cancel ends the subscription, and another subscriber keeps its own")
    void cancelUnsubscribes() {
        StepVerifier.create(fixture.backend.signals())
                .expectNext(RECHECK)
                .then(() -> assertThat(channels()).hasSize(1))
                .then(() -> StepVerifier.create(fixture.backend.signals())
                        .expectNext(RECHECK)
                        .thenCancel()
                        .verify(PATIENCE))
                .expectNext(RECHECK)
                .expectNext(RECHECK)
                .then(() -> assertThat(channels()).hasSize(1))
                .thenCancel()
                .verify(PATIENCE);

        waitUntil("no channel is left", () -> channels().isEmpty());
    }

    @Test
    @DisplayName("F6: a new connection subscribes again, and makes every waiter check")
    void resubscribesOnANewConnection() {
        Holder owner = holder();
        Holder waiter = holder();
        fixture.enqueue("a", owner);
        StepVerifier.create(fixture.backend.signals())
                .expectNext(RECHECK)
                .then(() -> fixture.redis().clientKill(KillArgs.Builder.typePubsub()))
                .expectNext(RECHECK)
                .then(() -> {
                    fixture.enqueue("a", waiter);
                    fixture.release("a", owner);
                })
                .expectNextMatches(handOffTo(waiter))
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("waiters of several clients share one queue, each with one channel")
    void severalClientsShareOneQueue() {
        Holder owner = holder();
        Holder waiter = holder();
        fixture.enqueue("a", owner);
        RedisLockBackend other = fixture.otherBackend();
        StepVerifier.create(other.signals())
                .expectNext(RECHECK)
                .then(() -> {
                    get(other.enqueue(command("a", waiter), CHECK));
                    fixture.release("a", owner);
                })
                .expectNextMatches(handOffTo(waiter))
                .thenCancel()
                .verify(PATIENCE);
        other.close().block(PATIENCE);
    }

    /** Returns the single signal that the action causes. */
    private HandOff handOff(Runnable action) {
        List<HandOff> told = new ArrayList<>();
        // the end of an earlier subscription may cause one more recheck
        StepVerifier.create(fixture.backend.signals().distinctUntilChanged())
                .expectNext(RECHECK)
                .then(action)
                .assertNext(signal -> told.add((HandOff) signal))
                .thenCancel()
                .verify(PATIENCE);
        return told.get(0);
    }

    private static Predicate<WaitSignal> handOffTo(Holder holder) {
        return signal -> signal instanceof HandOff handOff && handOff.holder().equals(holder);
    }

    private void assertNothingWaits(String name) {
        assertThat(fixture.redis().exists(fixture.waitKey(name), fixture.waitersKey(name)))
                .isZero();
        assertThat(fixture.stored(name).contended()).isFalse();
    }

    private List<String> channels() {
        return fixture.redis().pubsubChannels(fixture.prefix + ":wake:*");
    }
}
