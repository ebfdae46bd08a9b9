package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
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
import reactor.core.publisher.Mono;

/** A backend with a legacy key prefix. */
@Tag("full")
class RedisBridgeTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static final Duration LONG = Duration.ofMinutes(10);

    @AutoClose
    private final RedisFixture fixture = new RedisFixture(REDIS.server());

    private final String legacyPrefix = fixture.prefix + "-old";
    private final String legacyLock = legacyPrefix + ":{a}:lock";
    private final String legacyToken = legacyPrefix + ":{a}:token";
    private final RedisLockBackend plain = fixture.backend.claimTime(Duration.ofMinutes(1));
    private final RedisLockBackend bridge = plain.legacyKeyPrefix(legacyPrefix);
    private final Holder first = holder();
    private final Holder second = holder();
    private final Holder third = holder();

    private static AcquireCommand attempt(Holder holder) {
        return new AcquireCommand("a", holder, LONG, 0, 1);
    }

    private static long take(LockBackend backend, Holder holder) {
        return token(get(backend.tryAcquire(attempt(holder))));
    }

    private static void queue(RedisLockBackend backend, Holder holder) {
        assertThat(get(backend.enqueue(attempt(holder), LONG))).isInstanceOf(AttemptResult.Queued.class);
    }

    @Test
    @DisplayName("bridged and plain waiters take turns")
    void bridgedAndPlainWaitersTakeTurns() {
        take(plain, first);
        queue(bridge, second);
        queue(plain, third);

        get(plain.release("a", first));
        queue(plain, third);
        take(bridge, second);
        queue(bridge, first);
        get(bridge.release("a", second));

        queue(bridge, first);
        assertThat(take(plain, third)).isPositive();
    }

    @Test
    @DisplayName("a busy attempt and a cancelled waiter give the legacy lock back")
    void releasesTheLegacyLockAfterABusyAttemptOrACancel() {
        take(plain, first);
        assertThat(get(bridge.tryAcquire(attempt(second)))).isInstanceOf(AttemptResult.Busy.class);
        assertThat(fixture.redis().exists(legacyLock)).isZero();

        queue(bridge, second);
        assertThat(fixture.redis().exists(legacyLock, fixture.waitKey("a"))).isEqualTo(2);
        bridge.leave("a", second).block(PATIENCE);
        assertThat(fixture.redis().exists(legacyLock, fixture.waitKey("a"))).isZero();
    }

    @Test
    @DisplayName("a paused waiter does not use a hand-off whose token an old client has passed")
    void ignoresAHandOffThatAnOldClientHasOvertaken() {
        long issuedMeanwhile = 1L << 60;
        take(plain, first);
        queue(bridge, second);
        get(plain.release("a", first));
        fixture.redis().del(legacyLock);
        fixture.redis().set(legacyToken, Long.toString(issuedMeanwhile));

        assertThat(take(bridge, second)).isGreaterThan(issuedMeanwhile);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("a lease that lost either key is lost, and a renewal does not restore the key")
    void losesTheLeaseWithEitherKey(boolean legacy) {
        String key = legacy ? legacyLock : fixture.lockKey("a");
        take(bridge, first);
        fixture.redis().del(key);

        assertThat(get(bridge.renew(List.of(renewal("a", first))).single())).isInstanceOf(RenewalResult.Lost.class);
        assertThat(fixture.redis().exists(key)).isZero();
        assertThat(get(bridge.release("a", first))).isFalse();
        assertThat(take(bridge, second)).isPositive();
    }

    @Test
    @DisplayName("holdAtLeast keeps both keys after the release, and shortens both")
    void aMinimumHoldKeepsBothKeys() {
        LockClient locks = LockClient.create(bridge);
        get(locks.withLock(
                LockRequest.of("a")
                        .leaseTime(Duration.ofHours(1))
                        .holdAtLeast(LONG)
                        .waitTime(PATIENCE),
                Mono::just));
        locks.close().block(PATIENCE);

        assertThat(fixture.redis().pttl(legacyLock)).isBetween(1L, 2 * LONG.toMillis());
        assertThat(fixture.leaseLeft("a")).isBetween(1L, 2 * LONG.toMillis());
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock", "token"})
    @DisplayName("a foreign value under a legacy key fails the attempt and stays")
    void aForeignLegacyValueFailsTheAttempt(String suffix) {
        String key = legacyPrefix + ":{a}:" + suffix;
        fixture.redis().set(key, "foreign");
        assertThatThrownBy(() -> take(bridge, first)).hasMessageContaining("FOREIGNKEY");
        assertThat(fixture.redis().getdel(key)).isEqualTo("foreign");

        fixture.redis().lpush(key, "foreign");
        assertThatThrownBy(() -> take(bridge, first)).hasMessageContaining("FOREIGNKEY");
        assertThat(fixture.redis().lpop(key)).isEqualTo("foreign");
        assertThat(fixture.isHeld("a")).isFalse();
    }

    @Test
    @DisplayName("a grant that too few replicas have is released in both formats")
    void releasesBothKeysWithTooFewReplicas() {
        assertThatThrownBy(() -> take(bridge.replicas(9, Duration.ofMillis(1)), first))
                .hasMessageContaining("fewer than 9 replicas");

        assertThat(fixture.keys(legacyPrefix + ":*")).containsExactly(legacyToken);
        assertThat(fixture.isHeld("a")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {99_999_999_999_999_999L, 200_000_000_000_000_099L, Long.MAX_VALUE - 1})
    @DisplayName("tokens continue exactly after the last legacy token")
    void continuesAfterTheLastLegacyToken(long last) {
        fixture.redis().set(legacyToken, Long.toString(last));

        assertThat(take(bridge, first)).isEqualTo(last + 1);
    }

    @Test
    @DisplayName("a polling backend takes both keys")
    void aPollingBackendTakesBothKeys() {
        take(RedisLockBackend.polling(fixture.admin, fixture.prefix, legacyPrefix), first);

        assertThat(fixture.redis().exists(legacyLock, fixture.lockKey("a"))).isEqualTo(2);
    }

    @Test
    @DisplayName("the legacy prefix must be valid and differ from the key prefix")
    void rejectsAnInvalidLegacyPrefix() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> plain.legacyKeyPrefix(fixture.prefix))
                .withMessageContaining("must differ");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> bridge.keyPrefix(legacyPrefix))
                .withMessageContaining("must differ");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> plain.legacyKeyPrefix("it's"))
                .withMessageContaining("1 to 64 letters");
    }
}
