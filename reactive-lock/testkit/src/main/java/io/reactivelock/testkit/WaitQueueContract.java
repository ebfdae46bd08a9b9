package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal.Recheck;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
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
    @DisplayName("D2: waiters are served in arrival order, with increasing tokens")
    default void servesWaitersInOrder() {
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            Contender holder = new Contender(this);
            long last = holder.enter();
            List<Contender> waiters = Stream.generate(holder::rival).limit(5).toList();
            waiters.forEach(Contender::lineUp);
            waiters.get(0).lineUp(); // enqueuing again keeps the place

            for (Contender waiter : waiters) {
                assertThat(holder.release()).isTrue();
                turns.await(waiter.holder());
                long token = waiter.enter();
                assertThat(token).isGreaterThan(last);
                last = token;
                holder = waiter;
            }
        }
    }

    @Test
    @DisplayName("tryAcquire never joins the queue")
    default void doesNotQueueAnAttempt() {
        Contender holder = new Contender(this);
        holder.enter();
        Contender trying = holder.rival();
        trying.attempt();
        Holder waiter = holder.rival().lineUp().holder();

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            assertThat(holder.release()).isTrue();
            turns.await(waiter);
            assertThat(turns.seenOf(trying.holder(), waiter)).containsExactly(waiter);
        }
    }

    @Test
    @DisplayName("tryAcquire never overtakes the queue")
    default void doesNotLetAnAttemptOvertakeTheQueue() {
        Contender holder = new Contender(this);
        holder.enter();
        Contender waiter = holder.rival().lineUp();

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            assertThat(holder.release()).isTrue();
            holder.rival().assertBusy();
            turns.await(waiter.holder());
            waiter.enter();
        }
    }

    @Test
    @DisplayName("F5: a waiter that has left the queue gets no turn")
    default void doesNotCallWhoLeft() {
        Contender holder = new Contender(this);
        holder.enter();
        Contender gone = holder.rival().lineUp();
        Holder next = holder.rival().lineUp().holder();
        gone.leave();
        gone.leave();

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            assertThat(holder.release()).isTrue();
            turns.await(next);
            assertThat(turns.seenOf(gone.holder(), next)).containsExactly(next);
        }
    }

    @Test
    @DisplayName("A3: a waiter that leaves during its turn passes the turn on")
    default void passesOnATurn() {
        Contender holder = new Contender(this);
        holder.enter();
        Contender called = holder.rival().lineUp();
        Contender next = holder.rival().lineUp();

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            assertThat(holder.release()).isTrue();
            turns.await(called.holder());
            called.leave();
            turns.await(next.holder());
            next.enter();
        }
    }

    @Test
    @DisplayName("A3: a holder that leaves releases its grant to the next waiter")
    default void givesBackAGrant() {
        Contender holder = new Contender(this);
        holder.enter();
        Contender next = holder.rival().lineUp();

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            holder.leave();
            turns.await(next.holder());
            next.enter();
        }
    }

    @Test
    @DisplayName("C1: leaving does not affect another holder's lock")
    default void takesNothingFromOthers() {
        Contender holder = new Contender(this);
        long token = holder.enter();

        holder.rival().leave();

        holder.rival().assertBusy();
        assertThat(holder.enter()).isEqualTo(token);
    }

    @Test
    @DisplayName("F2: a waiter that enqueues again after the expiry gets the lock without a signal")
    default void grantsAnExpiredLockToAWaiterThatAsksAgain() {
        ShortLeases.lengthen(leaseTime(), longLeaseTime(), leaseTime -> {
            Contender holder = new Contender(this);
            holder.enter();
            Contender waiter = holder.rival().lineUp();
            // the lease becomes short only now, or it could end before the waiter has arrived
            boolean isRenewed = ShortLeases.shorten(holder, leaseTime, time());

            waiter.enterWhenFree();
            return isRenewed;
        });
    }

    @Test
    @DisplayName("F1: a waiter that died before its turn does not block the queue")
    default void passesOverADeadWaiter() {
        Contender holder = new Contender(this);
        holder.enter();
        LockBackend silent = another();
        try {
            time().await(silent.waitQueue().orElseThrow().enqueue(holder.rival().command(), Duration.ofSeconds(1)));
            Contender alive = holder.rival().lineUp();

            assertThat(holder.release()).isTrue();

            alive.enterWhenFree();
        } finally {
            time().await(silent.close().thenReturn(true));
        }
    }

    @Test
    @DisplayName("F11: a holder with several tokens is notified when a waiter arrives")
    default void tellsAHolderThatOthersWait() {
        Contender holder = new Contender(this);
        AcquireCommand several = holder.command(0, 3);
        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            Granted granted = Replies.grant(time().await(queue().enqueue(several, CHECK)));
            assertThat(granted.contended()).isFalse();
            assertThat(time().await(queue().enqueue(several, CHECK))).isEqualTo(granted);

            holder.rival().lineUp();

            if (granted.tokens() > 1) {
                turns.awaitContended(holder.holder());
            }
        }
        assertThat(holder.release()).isTrue();
    }

    @Test
    @DisplayName("D1: later tokens exceed all tokens that a grant reserved")
    default void givesTokensAboveAllThatAreReserved() {
        Contender holder = new Contender(this);
        Granted granted = Replies.grant(time().await(queue().enqueue(holder.command(0, 1_000), CHECK)));
        assertThat(granted.tokens()).isBetween(1, 1_000);
        assertThat(holder.release()).isTrue();

        assertThat(holder.rival().enter()).isGreaterThanOrEqualTo(granted.token() + granted.tokens());
    }
}
