package io.reactivelock.conformance;

import static io.reactivelock.conformance.Account.SUCCESSORS_DEPOSIT;
import static io.reactivelock.conformance.Step.call;
import static io.reactivelock.conformance.Step.execute;
import static io.reactivelock.conformance.Write.locked;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Scenarios of a lock that is taken inside a transaction, for a framework that keeps it until that transaction ends. */
public interface JoiningScenarios {
    Scene scene();

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void commitsRepeatedCallsWithTheCallersWrites() { // A23
        for (Account account : scene().knownAndNewAccount()) {
            Account order = scene().newAccount();
            Step sale = call(locked(account, account.deposit(), account.book()));
            Pause pause = scene().pause();
            Call caller = scene().callUntil(pause, after(order, sale, sale, pause));

            assertThat(account.isLocked()).isTrue();
            assertThat(account.balance()).isZero();
            pause.resume();

            caller.succeeds();
            assertThat(List.of(order.balance(), account.balance())).containsExactly(1L, 2L);
            assertThat(account.bookings()).isEqualTo(2);
            account.awaitRelease();
        }
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void waitersWithAllConnectionsStarveNoHolder() { // E25
        Account account = scene().knownAccount();
        Pause holds = scene().pause();
        Call holder =
                scene().callUntil(holds, Write.of(Mode.AUTO_COMMIT, account, holds, execute(account.depositSql(1))));
        List<Call> waiters = new ArrayList<>();
        int connections = Environment.POOL_SIZE - (scene().has(Difference.POOL_SIZE) ? 1 : 0);
        for (int i = 0; i < connections; i++) {
            Pause hasConnection = scene().pause();
            hasConnection.resume();
            Step sale = call(locked(account, account.deposit()));
            waiters.add(scene().callUntil(hasConnection, after(scene().newAccount(), hasConnection, sale)));
        }

        holds.resume();

        holder.succeeds();
        waiters.forEach(Call::succeeds);
        assertThat(account.balance()).isEqualTo(connections + 1);
    }

    /** The default level is READ COMMITTED on PostgreSQL, and REPEATABLE READ on MySQL. */
    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void readBeforeTheLockLosesNoUpdate() throws SQLException { // E25
        Account account = scene().knownAccount();
        Pause pause = scene().pause();
        Write sale = locked(account, account.deposit());
        Call caller = scene().callUntil(pause, Write.unlocked(Mode.TRANSACTION, account.read(), pause, call(sale)));

        assertThat(account.tryDepositOfPredecessor()).isTrue();
        pause.resume();

        assertThat(caller.hasSucceeded()).isEqualTo(scene().fixture.bank.isPostgres());
        assertThat(account.balance()).isEqualTo(SUCCESSORS_DEPOSIT + (caller.hasSucceeded() ? 1 : 0));
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void rejectsAnOldSnapshotWithoutContention() { // E25
        Account account = scene().knownAccount();
        Account shared = Account.shared(scene().fixture);
        for (Write late : List.of(
                locked(account, account.deposit()),
                Write.withPermits(1, Mode.AUTO_COMMIT, shared, account.deposit()))) {
            scene().call(atRepeatableRead(scene().newAccount().read(), call(late)))
                    .failure()
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContainingAll(late.locks().getFirst(), "snapshot", "READ COMMITTED");
        }

        assertThat(account.balance()).isZero();
        account.awaitRelease();
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void locksThatPrecedeTheSnapshotWorkAtRepeatableRead() { // E25
        List<Account> both = scene().twoAccounts();
        Step sale = call(
                Write.of(Mode.FENCED, both, both.get(0).deposit(), both.get(1).deposit()));

        scene().call(atRepeatableRead(sale)).succeeds();

        assertThat(both).extracting(Account::balance).containsOnly(1L);
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void keepsASavepointFromBeforeTheLock() { // A23
        Account account = scene().knownAccount();
        Step sale = call(locked(account, execute(account.depositSql(1))));

        scene().call(Write.unlocked(
                        Mode.TRANSACTION, execute("SAVEPOINT line"), sale, execute("ROLLBACK TO SAVEPOINT line"), sale))
                .succeeds();

        assertThat(account.balance()).isOne();
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void takeoverLosesNoUpdate() throws SQLException { // E1
        for (Account account : scene().knownAndNewAccount()) {
            new Takeover(scene(), account)
                    .assertNoLoss(work -> after(scene().newAccount(), call(locked(account, work))));
        }
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void readLockLastsUntilTheCommitAndIsChecked() throws SQLException { // A23, E2
        Account shared = Account.shared(scene().fixture);
        Step read = call(Write.withPermits(1, Mode.AUTO_COMMIT, shared, shared.read()));
        Pause pause = scene().pause();
        Call reader = scene().callUntil(pause, Write.unlocked(Mode.TRANSACTION, read, read, pause, shared.store()));
        LockRequest all = LockRequest.of(shared.name()).permits(Write.ALL_PERMITS, Write.ALL_PERMITS);

        assertThat(scene().fixture.locks.tryAcquire(all).block(Patience.LIMIT)).isNull();
        shared.takeOver();
        pause.resume();

        reader.failure();
        assertThat(shared.balance()).isEqualTo(SUCCESSORS_DEPOSIT);
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void lossAfterTheCallFailsTheCommit() { // A23
        for (Mode mode : List.of(Mode.FENCED, Mode.UNFENCED)) {
            Account order = scene().newAccount();
            Account account = scene().knownAccount();
            Pause pause = scene().pause();
            Call caller =
                    scene().callUntil(pause, after(order, call(Write.of(mode, account, account.deposit())), pause));

            scene().fixture.endLease(account);
            pause.resume();

            caller.failure().isInstanceOf(LeaseLostException.class);
            assertThat(List.of(order.balance(), account.balance())).containsOnly(0L);
        }
    }

    /** Nothing that the caller sends reaches the database any more, and its connection stays open. */
    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void callerThatPausesAfterTheCallLosesItsRowLocks() throws SQLException { // E13
        Account order = scene().newAccount();
        Account account = scene().knownAccount();
        Pause pause = scene().pause();
        Call caller = scene().callUntil(pause, after(order, call(locked(account, account.deposit())), pause));
        scene().fixture.proxy.holdRequests();

        account.advanceForSuccessor();
        Patience.until("the row is free", () -> !account.isRowLocked());
        scene().fixture.proxy.heal();
        pause.resume();

        caller.failure();
        account.takeOver();
        assertThat(List.of(order.balance(), account.balance())).containsExactly(0L, SUCCESSORS_DEPOSIT);
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void cancellationAtAnyStepRollsBackAndFreesTheLock() throws SQLException { // A23, G7
        Account order = scene().newAccount();
        Account account = scene().knownAccount();
        Pause never = scene().pause();
        Write write = after(order, call(locked(account, account.deposit())), never);

        scene().fixture.store.steal(account.name());
        Call waiting = scene().call(write);
        Patience.until(
                "the call waits",
                () -> !scene().fixture.store.waiters(account.name()).isEmpty());
        waiting.cancel().run();
        waiting.failure();
        scene().fixture.store.expire(account.name());

        Call advancing;
        try (RowLock fence = account.lockFence()) {
            advancing = scene().call(write);
            fence.awaitWaiter();
            advancing.cancel().run();
        }
        advancing.failure();
        account.awaitRelease();

        Pause returned = scene().pause();
        Call holding = scene().callUntil(returned, after(order, call(locked(account, account.deposit())), returned));
        holding.cancel().run();
        account.awaitRelease();

        scene().call(after(order, call(locked(account, account.deposit())))).succeeds();
        assertThat(List.of(order.balance(), account.balance())).containsOnly(1L);
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void timeoutNamesTheLocksThatTheTransactionKeeps() { // A23
        Account kept = scene().knownAccount();
        Account busy = scene().knownAccount();
        scene().fixture.store.steal(busy.name());

        scene().call(Write.unlocked(
                        Mode.TRANSACTION, call(locked(kept, kept.deposit())), call(Write.of(Mode.SHORT_WAIT, busy))))
                .failure()
                .isInstanceOf(LockTimeoutException.class)
                .hasMessageContainingAll(busy.name(), kept.name());

        kept.awaitRelease();
        assertThat(kept.balance()).isZero();
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    default void recoversIfTheFenceIsAboveTheTokens() { // D4
        Account account = scene().knownAccount();
        account.advanceForSuccessor();
        Write write = after(scene().newAccount(), call(locked(account, account.deposit())));

        Call first = scene().call(write);
        if (!first.hasSucceeded()) { // a thread's lease advances with its first statement
            first.failure().isInstanceOf(StaleTokenException.class);
            scene().call(write).succeeds();
        }

        assertThat(account.balance()).isOne();
    }

    @Scenario(Guarantee.JOINED_TRANSACTION)
    @Tag("undelayed")
    default void joiningAddsFewRoundTrips() { // E25
        Account order = scene().newAccount();
        Account account = scene().knownAccount();
        Step deposit = execute(account.depositSql(1));
        Write joined = after(order, call(locked(account, deposit)));
        scene().call(joined).succeeds(); // opens the connections

        // A pause of the machine adds a validation or a login, so the best of several runs counts.
        ToIntFunction<Write> roundTrips = write -> IntStream.range(0, 5)
                .map(_ -> scene().fixture.roundTripsOf(() -> scene().call(write).succeeds()))
                .min()
                .orElseThrow();

        int added = roundTrips.applyAsInt(joined) - roundTrips.applyAsInt(after(order, deposit));
        assertThat(added).isLessThanOrEqualTo(scene().fixture.bank.isPostgres() ? 3 : 5);
    }

    /** Returns a transaction that first writes an order. A write takes no snapshot on MySQL. */
    private static Write after(Account order, Step... steps) {
        return Write.unlocked(Mode.TRANSACTION, execute(order.depositSql(1)), work -> work.run(List.of(steps)));
    }

    private Write atRepeatableRead(Step... steps) {
        Step level = scene().fixture.bank.isPostgres()
                ? execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
                : Session::proceed;
        return Write.unlocked(Mode.TRANSACTION, level, work -> work.run(List.of(steps)));
    }
}
