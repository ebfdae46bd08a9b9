package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlFixture.PATIENCE;
import static io.reactivelock.mysql.MySqlFixture.get;
import static io.reactivelock.mysql.MySqlFixture.holder;
import static io.reactivelock.mysql.MySqlFixture.literal;
import static io.reactivelock.mysql.MySqlValues.NOW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** The cases of the directory that the contracts cannot set up. Most tests use the name "a". */
@Tag("nightly")
class MySqlDirectoryTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Permits ONE_OF_ONE = new Permits(1, 1);

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());
    private final LockBackend locks = fixture.backend;
    private final LockBackend permits = locks.permits().orElseThrow();
    private final List<LockBackend> both = List.of(locks, permits);
    private final Holder first = holder();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    @DisplayName("O3: a client that has freed the lock earlier cannot take it back from a stand-in")
    void anEarlierHolderCannotTakeTheLockFromAStandIn() {
        enqueue(locks, first);
        fixture.release("a", first);
        enqueue(fixture.otherBackend(), holder());
        revoke(locks);

        assertThat(fixture.tryAcquire("a", first)).isInstanceOf(AttemptResult.Busy.class);
    }

    @Test
    @DisplayName("O3, C2: an earlier release of the same holder does not answer for a revoked hand-off")
    void anEarlierReleaseDoesNotAnswerForARevokedHandOff() {
        for (LockBackend each : both) {
            Holder between = holder();
            enqueue(each, first);
            enqueue(each, between);
            assertThat(get(each.release("a", first))).isTrue();
            enqueue(each, between);
            enqueue(each, first);
            expire(between);
            enqueue(each, holder()); // hands off to the first holder, and keeps the memory of its release

            assertThat(revoke(each).holder()).isEqualTo(first);
            assertThat(get(each.release("a", first))).isFalse();
        }
    }

    @Test
    @DisplayName("O3: a late release of one revocation leaves a later revocation of the same holder alone")
    void aLateReleaseLeavesALaterRevocationAlone() {
        for (LockBackend each : both) {
            enqueue(each, first);
            ListedHold earlier = revoke(each);
            directory(each).release("a", earlier).block(PATIENCE);
            enqueue(each, first);
            ListedHold later = revoke(each);

            directory(each).release("a", earlier).block(PATIENCE);

            assertThat(inspect(each).holds()).extracting(ListedHold::token).containsExactly(later.token());
        }
    }

    @Test
    @DisplayName("O1, O3: permits show each hold, and a revocation passes on the permits of one")
    void revokesOneOfSeveralHoldsOfPermits() {
        Holder second = holder();
        Holder waiter = holder();
        enqueue(permits, first, new Permits(2, 5));
        enqueue(permits, second, new Permits(3, 5));
        enqueue(permits, waiter, new Permits(2, 5));

        ListedHold hold = revoke(permits);

        ListedLock revoked = inspect(permits);
        assertThat(revoked.limit()).isEqualTo(5);
        assertThat(revoked.holds())
                .extracting(ListedHold::holder, ListedHold::permits)
                .containsExactly(tuple(hold.standIn(), 2), tuple(second, 3));
        assertThat(revoked.firstWaiters()).containsExactly(new ListedWaiter(waiter, null));
        assertThat(directory(locks).inspect("a").block(PATIENCE)).isNull();

        directory(permits).release("a", hold).block(PATIENCE);
        assertThat(inspect(permits).holds()).extracting(ListedHold::holder).containsExactly(second, waiter);
    }

    @Test
    @DisplayName("O3: a holder's new permits can be revoked once the stand-in of its earlier permits has expired")
    void revokesNewPermitsOnceTheEarlierStandInHasExpired() {
        enqueue(permits, first, new Permits(1, 2));
        ListedHold earlier = revoke(permits);
        enqueue(permits, first, new Permits(1, 2));
        Mono<Boolean> again =
                directory(permits).revoke("a", inspect(permits).holds().get(1));

        fails(again, Kind.TRANSIENT, "earlier revocation");
        expire(earlier.standIn());
        assertThat(get(again)).isTrue();
    }

    @Test
    @DisplayName("O2: a step that ends within a name reports all its permits, and the next step starts after it")
    void aStepNeverSplitsThePermitsOfOneName() {
        int holds = DirectorySql.ROWS_PER_STEP + 1;
        fixture.execute(
                "INSERT INTO reactive_lock_limit (name, permits) VALUES ('a', 5000), ('b', 1)",
                IntStream.rangeClosed(0, holds)
                        .mapToObj(n -> "('%s', %s, '', 1, %d, %s + 3600000000)"
                                .formatted(n == 0 ? "b" : "a", literal(holder()), n + 1, NOW))
                        .collect(Collectors.joining(
                                ", ",
                                "INSERT INTO reactive_lock_permit (name, holder, client, permits, token, ends) VALUES ",
                                "")));

        ListedPage step = list(permits, null);

        assertThat(step.locks()).extracting(lock -> lock.holds().size()).containsExactly(holds);
        assertThat(list(permits, step.next()).locks())
                .extracting(ListedLock::name)
                .containsExactly("b");
    }

    @Test
    @DisplayName("O1: expired holders and waiters are not shown, and an expired grant cannot be revoked")
    void omitsExpiredHoldersAndWaiters() {
        for (LockBackend each : both) {
            Holder dead = holder();
            Holder alive = holder();
            List.of(first, dead, alive).forEach(holder -> enqueue(each, holder));
            ListedHold hold = inspect(each).holds().get(0);
            expire(first);
            expire(dead);

            assertThat(get(directory(each).revoke("a", hold))).isFalse();
            assertThat(inspect(each))
                    .isEqualTo(new ListedLock("a", 1, List.of(), 1, List.of(new ListedWaiter(alive, null))));
            expire(alive);
            assertThat(list(each, null).locks()).isEmpty();
        }
    }

    @Test
    @DisplayName("O1: the first token dates a grant, unless it is ahead of the server's clock")
    void derivesTheAgeOfAGrantFromItsToken() {
        enqueue(locks, first);
        fixture.execute("UPDATE reactive_lock SET token = token - 3600000000, tokens = 1000000000");
        assertThat(inspect(locks).holds().get(0).heldFor()).isBetween(HOUR, HOUR.plus(PATIENCE));

        fixture.execute("UPDATE reactive_lock SET token = token + 7200000000");
        assertThat(inspect(locks).holds().get(0).heldFor()).isNull();
    }

    @Test
    @DisplayName("O1, O2: a row that never expires fails its inspection, stays unchanged, and does not end a pass")
    void failsToInspectARowThatNeverExpires() {
        enqueue(locks, first);
        ListedHold hold = inspect(locks).holds().get(0);
        fixture.execute("UPDATE reactive_lock SET held_until = " + Long.MAX_VALUE);
        get(locks.tryAcquire(new AcquireCommand("b", holder(), HOUR, 0, 1)));

        fails(directory(locks).inspect("a"), Kind.PERMANENT, "never expires");
        assertThat(get(directory(locks).revoke("a", hold))).isFalse();
        assertThat(list(locks, null).locks()).extracting(ListedLock::name).containsExactly("b");
    }

    @Test
    @DisplayName("O2: a step over free locks is bounded, and the longest name can be a prefix and a cursor")
    void boundsAStepOverFreeLocksAndAcceptsTheLongestName() {
        String stem = "b".repeat(508);
        fixture.execute(IntStream.range(1_000, 1_000 + DirectorySql.ROWS_PER_STEP)
                .mapToObj(n -> "('" + stem + n + "')")
                .collect(Collectors.joining(", ", "INSERT INTO reactive_lock (name) VALUES ", "")));
        String held = stem + 9_999;
        fixture.tryAcquire(held, first);

        ListedPage step = list(locks, null);

        assertThat(step.locks()).isEmpty();
        assertThat(step.next()).hasSize(512);
        assertThat(list(locks, step.next()).locks())
                .extracting(ListedLock::name)
                .containsExactly(held);
        assertThat(get(directory(locks).listing().orElseThrow().list(held, null))
                        .locks())
                .hasSize(1);
    }

    @Test
    @DisplayName("O3: a revocation tells the holder's client of the loss, long before its next renewal")
    void ringsTheHolder() {
        for (LockBackend each : both) {
            CompletableFuture<Holder> loss =
                    each.lossSignals().orElseThrow().losses().next().toFuture();
            Holder revoked = holder();
            enqueue(each, revoked);

            revoke(each);

            assertThat(loss).succeedsWithin(PATIENCE).isEqualTo(revoked);
        }
    }

    @Test
    @DisplayName("O1: an open transaction on the rows delays no read")
    void anOpenTransactionDelaysNoRead() throws SQLException {
        both.forEach(each -> enqueue(each, first));
        try (Connection blocking = fixture.database.connect();
                Statement statement = blocking.createStatement()) {
            blocking.setAutoCommit(false);
            statement.execute("SELECT 1 FROM reactive_lock, reactive_lock_permit, reactive_lock_limit FOR UPDATE");

            for (LockBackend each : both) {
                assertThat(inspect(each).holds()).hasSize(1);
                assertThat(list(each, null).locks()).hasSize(1);
            }
        }
    }

    @Test
    @DisplayName("O1, O3: a user with SELECT can inspect and list, and needs the clients' rights to revoke")
    void needsSelectToListAndWriteRightsToRevoke() {
        both.forEach(each -> enqueue(each, first));

        for (LockBackend each : withRights("SELECT")) {
            assertThat(list(each, null).locks()).hasSize(1);
            fails(directory(each).revoke("a", inspect(each).holds().get(0)), Kind.PERMANENT, "privilege");
        }
        for (LockBackend each : withRights("SELECT, INSERT, UPDATE, DELETE, EXECUTE")) {
            directory(each).release("a", revoke(each)).block(PATIENCE);
            assertThat(list(each, null).locks()).isEmpty();
        }
    }

    @Test
    @DisplayName("G10, G11: a read-only server may be out of date, so reads fail there as writes do")
    void failsToReadOnAReadOnlyServer() {
        MYSQL.server().flavour().missingExecutable().ifPresent(Assumptions::abort);
        try (MySqlServer own = MySqlServer.start();
                MySqlFixture replica = new MySqlFixture(own)) {
            own.root().execute("SET GLOBAL read_only = ON");
            for (LockBackend each :
                    List.of(replica.backend, replica.backend.permits().orElseThrow())) {
                fails(directory(each).inspect("a").onErrorContinue((e, value) -> {}), Kind.TRANSIENT, "primary");
                fails(directory(each).listing().orElseThrow().list("", null), Kind.TRANSIENT, "primary");
            }
        }
    }

    private List<LockBackend> withRights(String rights) {
        LockBackend backend = fixture.backendOn(fixture.server.newUser(fixture.database, rights));
        return List.of(backend, backend.permits().orElseThrow());
    }

    private AttemptResult enqueue(LockBackend backend, Holder holder) {
        return enqueue(backend, holder, ONE_OF_ONE);
    }

    /** Also prolongs the time to claim a hand-off beyond the backend's maximum, for busy machines. */
    private AttemptResult enqueue(LockBackend backend, Holder holder, Permits count) {
        AcquireCommand command = new AcquireCommand("a", holder, HOUR, 0, 1, count);
        AttemptResult result = get(backend.waitQueue().orElseThrow().enqueue(command, HOUR));
        fixture.execute(
                "UPDATE reactive_lock_waiter SET claim = 3600000",
                "UPDATE reactive_lock_permit SET claim = 3600000 WHERE token IS NULL");
        return result;
    }

    private void expire(Holder holder) {
        String past = " = " + NOW + " - 1000000 WHERE holder = " + literal(holder);
        fixture.execute(
                "UPDATE reactive_lock SET held_until" + past,
                "UPDATE reactive_lock_waiter SET alive_until" + past,
                "UPDATE reactive_lock_permit SET ends" + past);
    }

    /** Revokes the oldest hold, and returns it. */
    private ListedHold revoke(LockBackend backend) {
        ListedHold hold = inspect(backend).holds().get(0);
        assertThat(get(directory(backend).revoke("a", hold))).isTrue();
        return hold;
    }

    private static ListedLock inspect(LockBackend backend) {
        return get(directory(backend).inspect("a"));
    }

    private static ListedPage list(LockBackend backend, String cursor) {
        return get(directory(backend).listing().orElseThrow().list("", cursor));
    }

    private static LockDirectory directory(LockBackend backend) {
        return backend.directory().orElseThrow();
    }

    private static void fails(Mono<?> call, Kind kind, String words) {
        assertThatThrownBy(() -> call.block(PATIENCE))
                .hasFieldOrPropertyWithValue("kind", kind)
                .hasMessageContaining(words);
    }
}
