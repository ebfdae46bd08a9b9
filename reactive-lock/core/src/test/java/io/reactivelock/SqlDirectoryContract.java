package io.reactivelock;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** The cases of a SQL backend's directory that need access to its tables. The tests use the lock name "a". */
public abstract class SqlDirectoryContract {
    protected static final Duration HOUR = Duration.ofHours(1);

    protected final Holder first = holder();
    protected LockBackend locks;
    protected LockBackend permits;
    protected List<LockBackend> both;

    protected abstract LockBackend backend();

    /** Returns another client's backend on the same tables. */
    protected abstract LockBackend otherBackend();

    protected abstract void execute(String sql);

    /** Moves the expiry of the holder's locks, permits and queue entries into the past. */
    protected abstract void expire(Holder holder);

    /** Returns the SQL literal of an expiry that is never reached. */
    protected abstract String endOfTime();

    /** Gives "b" one holder of a permit, and "a" more holders than one step reads. Returns the number of the latter. */
    protected abstract int exceedOneStep();

    @BeforeEach
    final void openBackends() {
        locks = backend();
        permits = locks.permits().orElseThrow();
        both = List.of(permits, locks); // permits are refused once a lock has their name
    }

    @Test
    @DisplayName("O3: a client that has freed the lock earlier cannot take it back from a stand-in")
    void anEarlierHolderCannotTakeTheLockFromAStandIn() {
        enqueue(locks, first);
        get(locks.release("a", first));
        enqueue(otherBackend(), holder());
        revoke(locks);

        assertThat(get(locks.tryAcquire(new AcquireCommand("a", first, HOUR, 0, 1))))
                .isInstanceOf(AttemptResult.Busy.class);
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

        assertFails(again, Kind.TRANSIENT, "earlier revocation");
        expire(earlier.standIn());
        assertThat(get(again)).isTrue();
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
        execute("UPDATE reactive_lock SET token = token - 3600000000, tokens = 1000000000");
        assertThat(inspect(locks).holds().get(0).heldFor()).isBetween(HOUR, HOUR.plus(PATIENCE));

        execute("UPDATE reactive_lock SET token = token + 7200000000");
        assertThat(inspect(locks).holds().get(0).heldFor()).isNull();
    }

    @Test
    @DisplayName("O1, O2: a row that never expires fails its inspection, stays unchanged, and does not end a pass")
    void failsToInspectARowThatNeverExpires() {
        enqueue(locks, first);
        ListedHold hold = inspect(locks).holds().get(0);
        execute("UPDATE reactive_lock SET held_until = " + endOfTime());
        get(locks.tryAcquire(new AcquireCommand("b", holder(), HOUR, 0, 1)));

        assertFails(directory(locks).inspect("a"), Kind.PERMANENT, "never expires");
        assertThat(get(directory(locks).revoke("a", hold))).isFalse();
        assertThat(list(locks, null).locks()).extracting(ListedLock::name).containsExactly("b");
    }

    @Test
    @DisplayName("O2: a step that ends within a name reports all its permits, and the next step starts after it")
    void aStepNeverSplitsThePermitsOfOneName() {
        int holds = exceedOneStep();

        ListedPage step = list(permits, null);

        assertThat(step.locks()).extracting(lock -> lock.holds().size()).containsExactly(holds);
        assertThat(list(permits, step.next()).locks())
                .extracting(ListedLock::name)
                .containsExactly("b");
    }

    protected final AttemptResult enqueue(LockBackend backend, Holder holder) {
        return enqueue(backend, holder, new Permits(1, 1));
    }

    /**
     * Hides the permits from a lock, so that both can have one name. Also prolongs the time to claim a hand-off beyond
     * the backend's maximum, for busy machines.
     */
    protected final AttemptResult enqueue(LockBackend backend, Holder holder, Permits count) {
        AcquireCommand command = new AcquireCommand("a", holder, HOUR, 0, 1, count);
        if (backend != permits) {
            execute("UPDATE reactive_lock_limit SET name = 'hidden' WHERE name = 'a'");
        }
        AttemptResult result = get(backend.waitQueue().orElseThrow().enqueue(command, HOUR));
        execute("UPDATE reactive_lock_limit SET name = 'a' WHERE name = 'hidden'");
        execute("UPDATE reactive_lock_waiter SET claim = 3600000");
        execute("UPDATE reactive_lock_permit SET claim = 3600000 WHERE token IS NULL");
        return result;
    }

    /** Revokes the oldest hold, and returns it. */
    protected final ListedHold revoke(LockBackend backend) {
        ListedHold hold = inspect(backend).holds().get(0);
        assertThat(get(directory(backend).revoke("a", hold))).isTrue();
        return hold;
    }

    protected static ListedLock inspect(LockBackend backend) {
        return get(directory(backend).inspect("a"));
    }

    protected static ListedPage list(LockBackend backend, String cursor) {
        return get(directory(backend).listing().orElseThrow().list("", cursor));
    }

    protected static LockDirectory directory(LockBackend backend) {
        return backend.directory().orElseThrow();
    }
}
