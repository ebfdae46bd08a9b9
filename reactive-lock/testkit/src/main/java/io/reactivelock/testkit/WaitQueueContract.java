package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static io.reactivelock.testkit.Replies.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal.Recheck;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Additional {@link LockBackendContract} tests for backends with a {@link WaitQueue}. The tests can run concurrently,
 * on one backend or on several.
 */
public interface WaitQueueContract extends LockBackendContract {
    /** The check interval of the first waiter. It is longer than a test, so that no waiter is considered dead. */
    Duration CHECK = Duration.ofMinutes(1);

    /** Returns the queue of the backend under test. */
    default WaitQueue queue() {
        return backend().waitQueue().orElseThrow();
    }

    @Test
    @DisplayName("The signals begin with a recheck")
    default void beginsWithARecheck() {
        assertThat(time().await(queue().signals().next())).isEqualTo(new Recheck());
    }

    @Test
    @DisplayName("Enqueuing for a free lock acquires it")
    default void grantsAFreeLockToWhoWouldWait() {
        String name = newName();
        Holder holder = newHolder();
        long token = enter(name, holder);
        assertThat(enter(name, holder)).isEqualTo(token);
    }

    @Test
    @DisplayName("D2: waiters are served in arrival order, with increasing tokens")
    default void servesWaitersInOrder() {
        String name = newName();
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            Holder holder = newHolder();
            long last = enter(name, holder);
            List<Holder> waiters =
                    IntStream.range(0, 5).mapToObj(i -> newHolder()).toList();
            waiters.forEach(waiter -> line(name, waiter));
            line(name, waiters.get(0)); // enqueuing again keeps the place
            for (Holder waiter : waiters) {
                release(name, holder);
                turns.await(waiter);
                long token = enter(name, waiter);
                assertThat(token).isGreaterThan(last);
                last = token;
                holder = waiter;
            }
        }
    }

    @Test
    @DisplayName("tryAcquire never joins the queue")
    default void doesNotQueueAnAttempt() {
        String name = newName();
        Holder holder = newHolder();
        enter(name, holder);
        Holder trying = newHolder();
        attempt(name, trying);
        Holder waiter = newHolder();
        line(name, waiter);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            release(name, holder);
            turns.await(waiter);
            assertThat(turns.seenOf(trying, waiter)).containsExactly(waiter);
        }
    }

    @Test
    @DisplayName("tryAcquire never overtakes the queue")
    default void doesNotLetAnAttemptOvertakeTheQueue() {
        String name = newName();
        Holder holder = newHolder();
        enter(name, holder);
        Holder waiter = newHolder();
        line(name, waiter);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            release(name, holder);
            assertThat(attempt(name, newHolder())).isInstanceOf(Busy.class);
            turns.await(waiter);
            enter(name, waiter);
        }
    }

    @Test
    @DisplayName("F5: a waiter that has left the queue gets no turn")
    default void doesNotCallWhoLeft() {
        String name = newName();
        Holder holder = newHolder();
        enter(name, holder);
        Holder gone = newHolder();
        Holder next = newHolder();
        line(name, gone);
        line(name, next);
        leave(name, gone);
        leave(name, gone);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            release(name, holder);
            turns.await(next);
            assertThat(turns.seenOf(gone, next)).containsExactly(next);
        }
    }

    @Test
    @DisplayName("A3: a waiter that leaves during its turn passes the turn on")
    default void passesOnATurn() {
        String name = newName();
        Holder holder = newHolder();
        enter(name, holder);
        Holder called = newHolder();
        Holder next = newHolder();
        line(name, called);
        line(name, next);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            release(name, holder);
            turns.await(called);
            leave(name, called);
            turns.await(next);
            enter(name, next);
        }
    }

    @Test
    @DisplayName("A3: a holder that leaves releases its grant to the next waiter")
    default void givesBackAGrant() {
        String name = newName();
        Holder holder = newHolder();
        enter(name, holder);
        Holder next = newHolder();
        line(name, next);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            leave(name, holder);
            turns.await(next);
            enter(name, next);
        }
    }

    @Test
    @DisplayName("C1: leaving does not affect another holder's lock")
    default void takesNothingFromOthers() {
        String name = newName();
        Holder holder = newHolder();
        long token = enter(name, holder);
        leave(name, newHolder());
        assertThat(attempt(name, newHolder())).isInstanceOf(Busy.class);
        assertThat(enter(name, holder)).isEqualTo(token);
    }

    @Test
    @DisplayName("F2: a waiter that enqueues again after the expiry gets the lock without a signal")
    default void grantsAnExpiredLockToAWaiterThatAsksAgain() {
        ShortLeases.lengthen(leaseTime(), longLeaseTime(), leaseTime -> {
            String name = newName();
            Holder holder = newHolder();
            enter(name, holder);
            Holder waiter = newHolder();
            line(name, waiter);

            // the lease becomes short only now, or it could end before the waiter has arrived
            boolean isRenewed = ShortLeases.shorten(backend(), name, holder, leaseTime, time());

            enterWhenFree(name, waiter);
            return isRenewed;
        });
    }

    @Test
    @DisplayName("F1: a waiter that died before its turn does not block the queue")
    default void passesOverADeadWaiter() {
        String name = newName();
        Holder holder = newHolder();
        enter(name, holder);
        LockBackend silent = another();
        try {
            time().await(silent.waitQueue().orElseThrow().enqueue(commandOf(name, newHolder()), Duration.ofSeconds(1)));
            Holder alive = newHolder();
            line(name, alive);

            release(name, holder);

            enterWhenFree(name, alive);
        } finally {
            time().await(silent.close().thenReturn(true));
        }
    }

    @Test
    @DisplayName("F11: a holder with several tokens is notified when a waiter arrives")
    default void tellsAHolderThatOthersWait() {
        String name = newName();
        Holder holder = newHolder();
        AcquireCommand several = new AcquireCommand(name, holder, longLeaseTime(), 0, 3);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            AttemptResult result = time().await(queue().enqueue(several, CHECK));
            assertThat(result)
                    .isInstanceOfSatisfying(
                            Granted.class,
                            granted -> assertThat(granted.contended()).isFalse());
            assertThat(time().await(queue().enqueue(several, CHECK))).isEqualTo(result);
            line(name, newHolder());
            if (((Granted) result).tokens() > 1) {
                turns.awaitContended(holder);
            }
        }
        release(name, holder);
    }

    @Test
    @DisplayName("D1: later tokens exceed all tokens that a grant reserved")
    default void givesTokensAboveAllThatAreReserved() {
        String name = newName();
        Holder holder = newHolder();
        AttemptResult result =
                time().await(queue().enqueue(new AcquireCommand(name, holder, longLeaseTime(), 0, 1_000), CHECK));
        assertThat(result).isInstanceOf(Granted.class);
        Granted granted = (Granted) result;
        assertThat(granted.tokens()).isBetween(1, 1_000);
        release(name, holder);
        assertThat(enter(name, newHolder())).isGreaterThanOrEqualTo(granted.token() + granted.tokens());
    }

    private AcquireCommand commandOf(String name, Holder holder) {
        return new AcquireCommand(name, holder, longLeaseTime(), 0, 1);
    }

    private AttemptResult attempt(String name, Holder holder) {
        return time().await(backend().tryAcquire(commandOf(name, holder)));
    }

    private long enter(String name, Holder holder) {
        return token(time().await(queue().enqueue(commandOf(name, holder), CHECK)));
    }

    private void enterWhenFree(String name, Holder holder) {
        Replies.pollGrant(time(), queue().enqueue(commandOf(name, holder), CHECK));
    }

    private void line(String name, Holder holder) {
        AttemptResult result = time().await(queue().enqueue(commandOf(name, holder), CHECK));
        assertThat(result).isNotInstanceOf(Granted.class);
    }

    private void leave(String name, Holder holder) {
        time().await(queue().leave(name, holder).thenReturn(true));
    }

    private void release(String name, Holder holder) {
        assertThat(time().await(backend().release(name, holder))).isTrue();
    }
}
