package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.SetArgs;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.StepVerifier;

@Tag("full")
class RedisLocksTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    @AutoClose
    private final RedisFixture fixture = new RedisFixture(REDIS.server());

    @Test
    void grantsAFreeLockForTheLeaseTime() {
        Holder holder = holder();

        long token = token(fixture.tryAcquire("a", holder));

        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(token, holder, false));
        assertThat(fixture.leaseLeft("a")).isBetween(LEASE.toMillis() / 2, LEASE.toMillis());
    }

    @Test
    void reportsTheRemainingLeaseOfAnotherHolder() {
        fixture.tryAcquire("a", holder());

        Busy busy = (Busy) fixture.tryAcquire("a", holder());

        assertThat(busy.remaining()).isBetween(LEASE.dividedBy(2), LEASE);
    }

    @Test
    @DisplayName("A10: a lease time below one millisecond is rounded up, not down to zero")
    void roundsTheLeaseTimeUp() {
        AcquireCommand command = new AcquireCommand("a", holder(), Duration.ofNanos(1), 0, 1);

        assertThat(ScriptFormat.millis(command.leaseTime())).isEqualTo(1);
        assertThat(get(fixture.backend.tryAcquire(command))).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("A2, D8: a repeated attempt of the holder restarts the lease time and keeps the token")
    void repeatedAttemptKeepsTheToken() {
        Holder holder = holder();
        long token = token(fixture.tryAcquire("a", holder));
        AcquireCommand longer = new AcquireCommand("a", holder, Duration.ofHours(1), 0, 1);

        assertThat(token(get(fixture.backend.tryAcquire(longer)))).isEqualTo(token);
        assertThat(token(get(fixture.backend.enqueue(longer, RedisFixture.CHECK))))
                .isEqualTo(token);
        AcquireCommand beyondTheFastPath = new AcquireCommand("a", holder, Duration.ofHours(1), 0, 2);
        assertThat(token(get(fixture.backend.tryAcquire(beyondTheFastPath)))).isEqualTo(token);

        assertThat(fixture.stored("a").token()).isEqualTo(token);
        assertThat(fixture.leaseLeft("a")).isGreaterThan(LEASE.toMillis());
    }

    @Test
    @DisplayName("C1, C2: only the holder frees the lock, and a former holder's release returns false")
    void releasesOnlyItsOwn() {
        Holder loser = holder();
        fixture.tryAcquire("a", loser);
        fixture.redis().del(fixture.lockKey("a"));
        Holder successor = holder();
        fixture.tryAcquire("a", successor);

        assertThat(fixture.release("a", loser)).isFalse();
        assertThat(fixture.stored("a").holder()).isEqualTo(successor);
        assertThat(fixture.release("a", successor)).isTrue();
        assertThat(fixture.isHeld("a")).isFalse();
        assertThat(fixture.release("b", holder())).isFalse();
    }

    @Test
    @DisplayName("C3: a repeated release returns the same result, also when a successor has the lock")
    void releaseIsRepeatable() {
        Holder first = holder();
        fixture.tryAcquire("a", first);

        assertThat(fixture.release("a", first)).isTrue();
        assertThat(fixture.release("a", first)).isTrue();

        Holder successor = holder();
        fixture.tryAcquire("a", successor);
        assertThat(fixture.release("a", first)).isTrue();
        assertThat(fixture.stored("a").holder()).isEqualTo(successor);
    }

    @Test
    @DisplayName("C2: an earlier release does not hide that the same holder lost a later grant")
    void earlierReleaseDoesNotHideALoss() {
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        fixture.release("a", holder);
        fixture.tryAcquire("a", holder);
        fixture.expire("a");
        assertThat(fixture.tryAcquire("a", holder())).isInstanceOf(Granted.class);

        assertThat(fixture.release("a", holder)).isFalse();
    }

    @Test
    @DisplayName("D1: every grant has a higher token than the previous grant")
    void tokensRise() {
        long last = 0;
        for (int i = 0; i < 200; i++) {
            Holder holder = holder();
            long token = token(fixture.tryAcquire("a", holder));
            assertThat(token).isGreaterThan(last);
            last = token;
            fixture.release("a", holder);
        }
    }

    @Test
    @DisplayName("D2: the token is stored in the lock's value, in the same step as the grant")
    void tokenIsStoredWithTheGrant() {
        Holder holder = holder();
        long token = token(fixture.tryAcquire("a", holder));

        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(token, holder, false));
    }

    @Test
    @DisplayName("D3, D5: tokens keep rising right after all data was lost, also while the lock was held")
    void tokensRiseAfterDataLoss() {
        Holder first = holder();
        long before = token(fixture.tryAcquire("a", first));

        fixture.redis().del(fixture.lockKey("a"));
        long after = token(fixture.tryAcquire("a", holder()));

        assertThat(after).isGreaterThan(before);
        fixture.redis().del(fixture.lockKey("a"));
        assertThat(token(fixture.tryAcquire("a", holder()))).isGreaterThan(after);
    }

    @Test
    @DisplayName("D1, D5: the last token outlives an expired lease, so the next token is higher")
    void tokenOutlivesTheLease() {
        fixture.setFree("a", Long.MAX_VALUE - 10);
        long token = token(fixture.tryAcquire("a", holder()));
        fixture.expire("a");

        assertThat(token(fixture.tryAcquire("a", holder()))).isEqualTo(token + 1);
    }

    @Test
    @DisplayName("D5: the last token is kept for an hour beyond the lease, or as the option says")
    void keepsTheLastTokenForTheRetentionTime() {
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        fixture.release("a", holder);
        long hour = Duration.ofHours(1).toMillis();
        assertThat(fixture.redis().pttl(fixture.lockKey("a"))).isBetween(hour, hour + LEASE.toMillis());

        // The retention exceeds the slack for a slow machine, so a key without it would fail the test.
        Duration retention = LEASE.multipliedBy(2);
        long longest = LEASE.plus(retention).toMillis();
        RedisLockBackend forgetful = fixture.backend.retention(retention);
        get(forgetful.tryAcquire(command("a", holder)));
        assertThat(fixture.redis().pttl(fixture.lockKey("a"))).isBetween(longest - LEASE.toMillis() / 2, longest);
        get(forgetful.renew(List.of(renewal("a", holder))).collectList());
        assertThat(fixture.redis().pttl(fixture.lockKey("a"))).isBetween(longest - LEASE.toMillis() / 2, longest);
        assertThat(((Busy) fixture.tryAcquire("a", holder())).remaining()).isBetween(LEASE.dividedBy(2), LEASE);

        for (Duration wrong : List.of(Duration.ofSeconds(59), Duration.ofDays(101), Duration.ofMillis(60_001))) {
            assertThatThrownBy(() -> fixture.backend.retention(wrong))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("the retention is from 1m to 100 days in whole seconds");
        }
    }

    @Test
    @DisplayName("D4: a token exceeds the requested floor")
    void tokenIsAboveTheFloor() {
        long floor = 9_007_199_254_740_993L;
        AcquireCommand command = new AcquireCommand("a", holder(), LEASE, floor, 1);

        assertThat(token(get(fixture.backend.tryAcquire(command)))).isEqualTo(floor + 1);
    }

    @ParameterizedTest
    @ValueSource(
            longs = {
                9_007_199_254_740_991L,
                9_007_199_254_740_992L,
                9_007_199_254_740_993L,
                9_999_999_999_999_999L,
                99_999_999_999_999_999L,
                1_000_000_000_000_000_009L,
                1_099_999_999_999_999_999L,
                Long.MAX_VALUE - 1
            })
    @DisplayName("D6: tokens are exact to 2^63-1")
    void tokensAreExact(long last) {
        fixture.setFree("a", last);

        assertThat(token(fixture.tryAcquire("a", holder()))).isEqualTo(last + 1);
    }

    @Test
    @DisplayName("D6: a token overflow is an error, and leaves the lock free")
    void overflowIsAnError() {
        fixture.setFree("a", Long.MAX_VALUE);
        assertPermanent("a", "used up");
        assertThat(fixture.isHeld("a")).isFalse();

        StepVerifier.create(fixture.backend.tryAcquire(new AcquireCommand("b", holder(), LEASE, Long.MAX_VALUE, 1)))
                .verifyErrorSatisfies(e ->
                        assertThat(((LockBackendException) e).kind()).isEqualTo(LockBackendException.Kind.PERMANENT));
        assertThat(token(fixture.tryAcquire("b", holder()))).isLessThan(Long.MAX_VALUE);
    }

    @Test
    @DisplayName("A9: a foreign value is an error, and is not overwritten")
    void rejectsAForeignValue() {
        fixture.redis().set(fixture.lockKey("a"), "mine", SetArgs.Builder.px(60_000));

        assertPermanent("a", "something else is stored");
        assertThat(fixture.redis().get(fixture.lockKey("a"))).isEqualTo("mine");
        assertThat(fixture.release("a", holder())).isFalse();
        assertThat(fixture.redis().get(fixture.lockKey("a"))).isEqualTo("mine");
    }

    @Test
    @DisplayName("A9: a key without expiry is an error, and is not overwritten")
    void rejectsAKeyWithoutExpiry() {
        String value = "1234567890123456-abc" + "0123456789abcdef" + "0003600";
        fixture.redis().set(fixture.lockKey("a"), value);

        assertPermanent("a", "something else is stored");
        assertThat(fixture.redis().get(fixture.lockKey("a"))).isEqualTo(value);
    }

    @Test
    @DisplayName("A9: a lock key of another type is an error, and is not overwritten")
    void rejectsAKeyOfAnotherType() {
        fixture.redis().lpush(fixture.lockKey("a"), "x");

        assertPermanent("a", "something else is stored");
        assertThat(fixture.release("a", holder())).isFalse();
        StepVerifier.create(fixture.backend.renew(List.of(renewal("a", holder()))))
                .expectNextMatches(RenewalResult.Lost.class::isInstance)
                .verifyComplete();
        assertThat(fixture.redis().type(fixture.lockKey("a"))).isEqualTo("list");
    }

    @Test
    @DisplayName("B3: a renewal extends only its holder's lease, and never creates one")
    void renewsOnlyItsOwn() {
        Holder own = holder();
        Duration hour = Duration.ofHours(1);
        fixture.tryAcquire("own", own);
        fixture.tryAcquire("others", holder());
        Holder lost = holder();
        Holder late = holder();
        fixture.redis().lpush(fixture.lockKey("list"), "x");

        StepVerifier.create(fixture.backend.renew(List.of(
                        renewal("list", late),
                        renewal("gone", lost),
                        new Renewal("others", lost, hour),
                        new Renewal("own", own, hour))))
                .expectNext(
                        new RenewalResult.Lost(late),
                        new RenewalResult.Lost(lost),
                        new RenewalResult.Lost(lost),
                        new RenewalResult.Renewed(own, hour))
                .verifyComplete();

        assertThat(fixture.leaseLeft("own")).isGreaterThan(LEASE.toMillis());
        assertThat(fixture.leaseLeft("others")).isLessThanOrEqualTo(LEASE.toMillis());
        assertThat(fixture.redis().exists(fixture.lockKey("gone"))).isZero();
    }

    @Test
    @DisplayName("B3: one call renews locks that were taken with different retentions")
    void renewsWithTheRetentionOfEach() {
        Holder holder = holder();
        get(fixture.backend.retention(Duration.ofMinutes(1)).tryAcquire(command("a", holder)));
        fixture.tryAcquire("b", holder);

        get(fixture.backend
                .renew(List.of(renewal("a", holder), renewal("b", holder)))
                .collectList());

        for (String name : List.of("a", "b")) {
            assertThat(((Busy) fixture.tryAcquire(name, holder())).remaining()).isBetween(LEASE.dividedBy(2), LEASE);
        }
    }

    @Test
    void renewsNothingWithoutACall() {
        StepVerifier.create(fixture.backend.renew(List.of())).verifyComplete();
    }

    @Test
    @DisplayName("A7: an emptied script cache repeats no effect")
    void survivesScriptFlush() {
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        fixture.redis().scriptFlush();
        assertThat(fixture.tryAcquire("a", holder())).isInstanceOf(Busy.class);
        fixture.redis().scriptFlush();
        StepVerifier.create(fixture.backend.renew(List.of(renewal("a", holder))))
                .expectNext(new RenewalResult.Renewed(holder, LEASE))
                .verifyComplete();
        fixture.redis().scriptFlush();
        assertThat(fixture.release("a", holder)).isTrue();
        fixture.setFree("a", 9_100_000_000_000_000_000L);
        fixture.redis().scriptFlush();
        assertThat(token(fixture.tryAcquire("a", holder()))).isEqualTo(9_100_000_000_000_000_001L);
    }

    @Test
    @DisplayName("G3: nothing is sent before subscription, and every subscription sends")
    void sendsOnlyOnSubscription() {
        Holder holder = holder();
        var attempt = fixture.backend.tryAcquire(command("a", holder));
        assertThat(fixture.redis().exists(fixture.lockKey("a"))).isZero();

        long first = token(get(attempt));
        fixture.release("a", holder);

        assertThat(token(get(attempt))).isGreaterThan(first);
    }

    @Test
    @DisplayName("D6: a block of tokens is consecutive and exclusive, and a repeated attempt gets the same block")
    void reservesTokens() {
        Holder holder = holder();
        fixture.setFree("a", 1_000_000_000_000_999_990L);
        AcquireCommand twenty = new AcquireCommand("a", holder, LEASE, 0, 20);

        assertThat(get(fixture.backend.tryAcquire(twenty)))
                .isEqualTo(new Granted(1_000_000_000_000_999_991L, 20, false, LEASE));
        assertThat(get(fixture.backend.enqueue(twenty, CHECK)))
                .isEqualTo(new Granted(1_000_000_000_000_999_991L, 20, false, LEASE));
        assertThat(get(fixture.backend.renew(List.of(renewal("a", holder))).collectList()))
                .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        assertThat(fixture.release("a", holder)).isTrue();
        assertThat(fixture.release("a", holder)).isTrue();

        assertThat(token(fixture.tryAcquire("a", holder()))).isEqualTo(1_000_000_000_001_000_011L);
    }

    @Test
    @DisplayName("D6: a block of tokens cannot overflow either")
    void reservesNothingBeyondTheLast() {
        fixture.setFree("a", Long.MAX_VALUE - 3);

        StepVerifier.create(fixture.backend.tryAcquire(new AcquireCommand("a", holder(), LEASE, 0, 4)))
                .verifyErrorSatisfies(e -> assertThat(e).hasMessageContaining("used up"));
        assertThat(get(fixture.backend.tryAcquire(new AcquireCommand("a", holder(), LEASE, 0, 3))))
                .isEqualTo(new Granted(Long.MAX_VALUE - 2, 3, false, LEASE));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "abc123",
                "12:34",
                "5++",
                "12345678901234567890",
                "0x34567890123456-abc",
                "123456789012345-abcd",
                "1234567890123456+abc",
                "1234567890123456-abc++",
                "1234567890123456-abc0123456789abcdef000360x",
                "1234567890123456-abc0123456789abcdef0003600 x"
            })
    @DisplayName("A9: a value that only resembles a lock is an error, and is not overwritten")
    void rejectsAValueThatOnlyResemblesALock(String value) {
        fixture.redis().set(fixture.lockKey("a"), value, SetArgs.Builder.px(60_000));

        assertPermanent("a", "something else is stored");
        assertThat(fixture.redis().get(fixture.lockKey("a"))).isEqualTo(value);
    }

    @Test
    void reportsItsGuarantees() {
        assertThat(fixture.backend.consistency()).isEqualTo(Consistency.FAILOVER_CAN_GRANT_TWICE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a{b", "a}b", "a b", "ä"})
    void refusesOtherKeyPrefixes(String prefix) {
        assertThatThrownBy(() -> fixture.backend.keyPrefix(prefix))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("key prefix");
    }

    private void assertPermanent(String name, String message) {
        StepVerifier.create(fixture.backend.tryAcquire(command(name, holder()))).verifyErrorSatisfies(e -> {
            assertThat(e).isInstanceOf(LockBackendException.class).hasMessageContaining(message);
            assertThat(((LockBackendException) e).kind()).isEqualTo(LockBackendException.Kind.PERMANENT);
            assertThat(((LockBackendException) e).lockName()).isEqualTo(name);
        });
    }
}
