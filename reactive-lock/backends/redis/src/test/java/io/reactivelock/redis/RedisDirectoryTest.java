package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.DirectoryCalls.pass;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.SetArgs;
import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.RedisExtension;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cases of the directory that depend on the stored values. The contracts cover the rest. */
@Tag("full")
class RedisDirectoryTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static final Duration LONG = Duration.ofMinutes(10);

    @AutoClose
    private RedisFixture fixture;

    private LockDirectory locks;
    private LockBackend permits;
    private LockDirectory permitDirectory;

    @BeforeEach
    void open() {
        fixture = new RedisFixture(REDIS.server());
        locks = fixture.backend.directory().orElseThrow();
        permits = fixture.backend.claimTime(Duration.ofMinutes(1)).permits().orElseThrow();
        permitDirectory = permits.directory().orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits", "bridge", "polling"})
    @DisplayName("O3: the memory of an earlier release does not let a revoked holder release")
    void aRevokedHolderCannotRelease(String kind) {
        LockBackend backend = switch (kind) {
            case "locks" -> fixture.backend;
            case "permits" -> permits;
            case "bridge" -> bridge();
            default -> RedisLockBackend.polling(fixture.admin, fixture.prefix);
        };
        LockDirectory directory = backend.directory().orElseThrow();
        Holder holder = holder();
        token(get(backend.tryAcquire(lasting("a", holder))));
        assertThat(get(backend.release("a", holder))).isTrue();
        token(get(backend.tryAcquire(lasting("a", holder))));

        assertThat(get(directory.revoke("a", hold(directory, "a")))).isTrue();

        assertThat(get(backend.release("a", holder))).isFalse();
        assertThat(hold(directory, "a").isRevoked()).isTrue();
    }

    @Test
    @DisplayName("O3: a revocation changes only the holder, and still answers the previous holder's repeated release")
    void aRevocationChangesOnlyTheHolder() {
        Holder previous = holder();
        fixture.tryAcquire("a", previous);
        fixture.release("a", previous);
        long token = token(get(fixture.backend.enqueue(new AcquireCommand("a", holder(), LONG, 0, 5), LONG)));
        get(fixture.backend.enqueue(lasting("a", holder()), LONG));
        ListedHold hold = hold(locks, "a");

        get(locks.revoke("a", hold));

        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(token, hold.standIn(), true));
        assertThat(fixture.leaseLeft("a")).isBetween(1L, hold.remaining().toMillis());
        assertThat(fixture.release("a", previous)).isTrue();
    }

    @Test
    @DisplayName("O3: a late release does not free a later revoked grant of the same holder")
    void aLateReleaseLeavesALaterRevocationAlone() {
        Holder holder = holder();
        get(fixture.backend.tryAcquire(lasting("a", holder)));
        ListedHold first = hold(locks, "a");
        locks.revoke("a", first).then(locks.release("a", first)).block(PATIENCE);
        get(fixture.backend.tryAcquire(lasting("a", holder)));
        get(locks.revoke("a", hold(locks, "a")));

        locks.release("a", first).block(PATIENCE);

        assertThat(fixture.isHeld("a")).isTrue();
    }

    @Test
    @DisplayName("O1, O3: an ended lease is no hold, and no late renewal revives it after a revocation")
    void anEndedLeaseIsNotListedOrRevived() {
        Holder holder = holder();
        get(fixture.backend.tryAcquire(lasting("a", holder)));
        get(fixture.backend.tryAcquire(lasting("awaited", holder())));
        get(fixture.backend.enqueue(lasting("awaited", holder()), LONG));
        ListedHold hold = hold(locks, "a");
        fixture.expire("a");
        fixture.expire("awaited");

        assertThat(pass(fixture.backend, "")).containsExactly("awaited");
        assertThat(get(locks.inspect("awaited")).holds()).isEmpty();
        assertThat(get(locks.revoke("a", hold))).isFalse();
        assertThat(isRenewed(fixture.backend, "a", holder)).isFalse();
    }

    @Test
    @DisplayName("O1: ages come from the server's clock, and a token ahead of that clock has none")
    void derivesAgesFromTheServersClock() {
        Duration before = fixture.serverTime();
        get(fixture.backend.tryAcquire(lasting("a", holder())));
        get(fixture.backend.enqueue(lasting("a", holder()), LONG));
        Duration after = fixture.serverTime().plusNanos(1_000); // a waiter's place adds a microsecond
        Duration read = fixture.serverTime();
        ListedLock lock = get(locks.inspect("a"));
        Duration most = fixture.serverTime().minus(before);
        assertThat(lock.holds().get(0).heldFor()).isBetween(read.minus(after), most);
        assertThat(lock.firstWaiters().get(0).waitedFor()).isBetween(read.minus(after), most);

        for (long floor : new long[] {after.plusDays(1).toNanos() / 1_000, Long.MAX_VALUE - 5}) {
            get(fixture.backend.tryAcquire(new AcquireCommand("b" + floor, holder(), LONG, floor, 5)));
            ListedHold raised = hold(locks, "b" + floor);
            assertThat(raised.heldFor()).isNull();
            assertThat(raised.token()).isEqualTo(floor + 5);
            assertThat(get(locks.revoke("b" + floor, raised))).isTrue();
        }
    }

    @Test
    @DisplayName("O2: a pass keeps odd names, and skips foreign keys, notes, queues and other prefixes")
    void aPassSkipsForeignKeys() {
        List<String> odd = List.of("}", "%7D", "%", "{a}:wait", "a}:permits", "a b\nc");
        for (String name : odd) {
            get(fixture.backend.tryAcquire(lasting(name, holder())));
            get(fixture.backend.enqueue(lasting(name, holder()), LONG));
        }
        get(permits.tryAcquire(lasting("p}", holder())));
        get(fixture.backend.notes().orElseThrow().write("n", 1, "text", LONG));
        get(fixture.backend.keyPrefix(fixture.prefix + ":v2").tryAcquire(lasting("other", holder())));
        for (String suffix : List.of("", ":permits")) {
            fixture.redis().lpush(fixture.lockKey("list") + suffix, "foreign");
            fixture.redis().set(fixture.lockKey("text") + suffix, "foreign");
            fixture.redis().set(fixture.lockKey("") + suffix, "foreign");
            fixture.redis().set(fixture.lockKey("x}y") + suffix, "foreign");
        }
        fixture.redis().set(fixture.lockKey("endless"), "1234567890123456-abc" + "0123456789abcdef" + "0003600");
        ListedHold hold = hold(locks, "}");

        assertThat(pass(fixture.backend, "")).containsExactlyInAnyOrderElementsOf(odd);
        assertThat(pass(fixture.backend, "%")).containsExactlyInAnyOrder("%", "%7D");
        assertThat(pass(permits, "")).containsExactly("p}");
        for (String name : List.of("list", "text", "endless")) {
            assertThatThrownBy(() -> locks.inspect(name).block(PATIENCE))
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("something else is stored");
            assertThat(get(locks.revoke(name, hold))).isFalse();
        }
    }

    @Test
    @DisplayName("a malformed cursor fails at call time")
    void rejectsAMalformedCursor() {
        assertThatThrownBy(() -> locks.listing().orElseThrow().list("", "0 COUNT 1000000"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("previous step");
    }

    @Test
    @DisplayName("O3: a revocation ends one hold of permits, and its release serves the waiters that fit")
    void revokesOneOfSeveralHoldsOfPermits() {
        List<Holder> holders = Stream.generate(Grants::holder).limit(6).toList();
        List<Integer> counts = List.of(1, 2, 1, 1, 1, 1);
        for (int i = 0; i < holders.size(); i++) {
            AcquireCommand command = new AcquireCommand("a", holders.get(i), LONG, 0, 1, new Permits(counts.get(i), 4));
            assertThat(get(permits.waitQueue().orElseThrow().enqueue(command, LONG)))
                    .isInstanceOf(i < 3 ? Granted.class : Queued.class);
        }
        var listening = permits.waitQueue().orElseThrow().signals().replay(1);
        var subscription = listening.connect();
        get(listening.next()); // Redis takes a hand-off back from a client that does not listen
        ListedLock before = get(permitDirectory.inspect("a"));
        assertThat(before.limit()).isEqualTo(4);
        assertThat(before.holds()).extracting(ListedHold::permits).containsExactly(1, 2, 1);
        ListedHold hold = before.holds().get(1);

        assertThat(get(permitDirectory.revoke("a", hold))).isTrue();
        assertThat(get(permitDirectory.inspect("a")).waiting()).isEqualTo(3);
        assertThat(holders.subList(0, 3))
                .extracting(holder -> isRenewed(permits, "a", holder))
                .containsExactly(true, false, true);

        permitDirectory.release("a", hold).block(PATIENCE);
        subscription.dispose();
        ListedLock after = get(permitDirectory.inspect("a"));
        assertThat(after.holds())
                .extracting(ListedHold::holder)
                .containsExactlyInAnyOrder(holders.get(0), holders.get(2), holders.get(3), holders.get(4));
        assertThat(after.firstWaiters()).extracting(ListedWaiter::holder).containsExactly(holders.get(5));
        assertThat(get(permits.release("a", hold.holder()))).isFalse();
    }

    @Test
    @DisplayName("O3: of two revoked grants of one holder's permits, a release frees the named one")
    void releasesTheNamedOfTwoRevokedGrants() {
        AcquireCommand command = new AcquireCommand("a", holder(), LONG, 0, 1, new Permits(1, 2));
        get(permits.tryAcquire(command));
        ListedHold first = hold(permitDirectory, "a");
        get(permitDirectory.revoke("a", first));
        get(permits.tryAcquire(command)); // as after a lost reply
        ListedHold second = get(permitDirectory.inspect("a")).holds().get(1);
        get(permitDirectory.revoke("a", second));

        permitDirectory.release("a", second).block(PATIENCE);

        assertThat(hold(permitDirectory, "a").token()).isEqualTo(first.token());
    }

    @Test
    @DisplayName("O2, O3: a bridge lists and revokes the lock of a first-release client")
    void revokesTheLockOfALegacyClient() {
        RedisLockBackend bridge = bridge();
        LockDirectory directory = bridge.directory().orElseThrow();
        String stem = fixture.prefix + "-old:{a}";
        Holder old = holder();
        fixture.redis().set(stem + ":lock", old + ":1000:5:channel", SetArgs.Builder.px(LONG.toMillis()));
        fixture.redis().set(stem + ":token", "1004", SetArgs.Builder.px(LONG.toMillis()));
        Holder waiter = holder();
        assertThat(get(bridge.enqueue(lasting("a", waiter), LONG))).isInstanceOf(Queued.class);

        assertThat(pass(bridge, "")).containsExactly("a");
        ListedHold hold = hold(directory, "a");
        assertThat(hold.holder()).isEqualTo(old);
        assertThat(hold.token()).isEqualTo(1004);
        assertThat(get(directory.revoke("a", hold))).isTrue();
        assertThat(fixture.redis().get(stem + ":lock")).isEqualTo(hold.standIn() + ":1000:5:channel");

        directory.release("a", hold).block(PATIENCE);
        assertThat(fixture.redis().get(stem + ":lock")).startsWith(waiter.toString());
    }

    @Test
    @DisplayName("O1: a bridge that has only the legacy lock is a waiter, not the holder")
    void listsABridgeWithOnlyTheLegacyLockAsAWaiter() {
        RedisLockBackend bridge = bridge();
        Holder owner = holder();
        List<Holder> waiters = List.of(holder(), holder());
        get(fixture.backend.tryAcquire(lasting("a", owner)));
        waiters.forEach(waiter -> get(bridge.enqueue(lasting("a", waiter), LONG)));

        ListedLock lock = get(bridge.directory().orElseThrow().inspect("a"));

        assertThat(lock.holds()).extracting(ListedHold::holder).containsExactly(owner);
        assertThat(lock.firstWaiters()).extracting(ListedWaiter::holder).isEqualTo(waiters);
    }

    private RedisLockBackend bridge() {
        return fixture.backend.claimTime(Duration.ofMinutes(1)).legacyKeyPrefix(fixture.prefix + "-old");
    }

    private static AcquireCommand lasting(String name, Holder holder) {
        return new AcquireCommand(name, holder, LONG, 0, 1);
    }

    private static boolean isRenewed(LockBackend backend, String name, Holder holder) {
        return get(backend.renew(List.of(renewal(name, holder))).single()) instanceof RenewalResult.Renewed;
    }
}
