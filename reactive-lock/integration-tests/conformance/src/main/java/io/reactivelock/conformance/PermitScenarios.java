package io.reactivelock.conformance;

import static io.reactivelock.conformance.Account.SUCCESSORS_DEPOSIT;
import static io.reactivelock.conformance.Step.call;
import static io.reactivelock.conformance.Step.execute;
import static io.reactivelock.conformance.Step.reenter;
import static io.reactivelock.conformance.Write.ALL_PERMITS;
import static io.reactivelock.conformance.Write.locked;
import static io.reactivelock.conformance.Write.withPermits;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.fencing.StaleTokenException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Scenarios of permits. A read lock is one permit, and a write lock is all of them. */
public interface PermitScenarios {
    Scene scene();

    /** Each holder writes directly under its permit, and then under a lock of its own. The earliest writes first. */
    @Scenario(Guarantee.SHARED_LEASE)
    default void laterPermitMakesNoWriteStale() { // E23
        Account shared = Account.shared(scene().fixture);
        List<Runnable> writes = new ArrayList<>();
        for (Account own : scene().knownAndNewAccount()) {
            Pause pause = scene().pause();
            Step direct = execute(own.depositSql(1));
            Step nested = call(locked(own, own.deposit()));
            Call holder =
                    scene().callUntil(pause, withPermits(1, Mode.AUTO_COMMIT, shared, direct, pause, direct, nested));
            writes.add(() -> {
                pause.resume();
                holder.succeeds();
                assertThat(own.balance()).isEqualTo(3);
            });
        }

        writes.forEach(Runnable::run);
    }

    @Scenario(Guarantee.SHARED_LEASE)
    default void transactionsOfPermitHoldersOverlap() { // E23
        Account shared = Account.shared(scene().fixture).known();
        Account first = scene().newAccount();
        Account second = scene().newAccount();
        Pause pause = scene().pause();
        Call earlier = scene().callUntil(
                        pause,
                        withPermits(1, Mode.FENCED, shared, first.deposit(), pause, execute(first.depositSql(1))));

        scene().call(withPermits(1, Mode.FENCED, shared, second.deposit())).succeeds();
        pause.resume();

        earlier.succeeds();
        assertThat(first.balance()).isEqualTo(2);
        assertThat(second.balance()).isOne();
    }

    @Scenario(Guarantee.SHARED_LEASE)
    default void lockUnderAPermitIsStillChecked() throws SQLException { // E1
        Account shared = Account.shared(scene().fixture);
        Account own = scene().knownAccount();

        new Takeover(scene(), own)
                .assertNoLoss(work -> withPermits(1, Mode.AUTO_COMMIT, shared, call(locked(own, work))));
    }

    @Scenario(Guarantee.SHARED_LEASE)
    default void limitChangesWhileItHasHolders() { // I9
        Account shared = Account.shared(scene().fixture);
        Step deposit = execute(shared.depositSql(1));
        Pause first = scene().pause();
        Pause second = scene().pause();
        Call ofTwo = scene().callUntil(first, Write.oneOf(2, shared, first, deposit));
        Call ofThree = scene().callUntil(second, Write.oneOf(3, shared, second, deposit));

        assertThat(shared.admitsOneOf(5)).isFalse();
        assertThat(shared.admitsOneOf(6)).isTrue();

        first.resume();
        ofTwo.succeeds();
        second.resume();
        ofThree.succeeds();
        assertThat(shared.balance()).isEqualTo(2);
    }

    @Scenario(Guarantee.REENTRANCY)
    default void readerOrWriterCallsAReader() { // A15
        // Without its caller's lease, a nested reader takes a permit of its own, which only a reader leaves free.
        for (int permits : scene().has(Difference.NO_LEASE) ? List.of(1) : List.of(1, ALL_PERMITS)) {
            Account shared = Account.shared(scene().fixture).known();
            Account own = scene().newAccount();
            Write reader = withPermits(1, Mode.FENCED, shared, own.deposit());

            scene().call(withPermits(permits, Mode.FENCED, shared, shared.deposit(), reenter(reader)))
                    .succeeds();

            assertThat(List.of(shared.balance(), own.balance())).containsOnly(1L);
        }
    }

    @Scenario(Guarantee.WRITE_LOCK)
    default void nestedReaderThatAWriterHasOvertakenStoresNothing() throws SQLException { // E2
        Account shared = Account.shared(scene().fixture);
        Pause pause = scene().pause();
        Write nested = withPermits(1, Mode.FENCED, shared, shared.deposit());
        Call holder = scene().callUntil(pause, Write.oneOf(3, shared, pause, call(nested)));

        shared.takeOver();
        pause.resume();

        holder.failure().isInstanceOf(StaleTokenException.class);
        assertThat(shared.balance()).isEqualTo(SUCCESSORS_DEPOSIT);
    }

    @Scenario(Guarantee.WRITE_LOCK)
    default void readerCannotUpgrade() { // A15
        Account shared = Account.shared(scene().fixture);
        Write writer = withPermits(ALL_PERMITS, Mode.FENCED, shared, shared.deposit());

        scene().call(withPermits(1, Mode.AUTO_COMMIT, shared, call(writer)))
                .failure()
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("(write lock) must be part of its caller's (read lock)");

        assertThat(shared.balance()).isZero();
    }

    @Scenario(Guarantee.WRITE_LOCK)
    default void overtakenWriterStoresNothing() throws SQLException { // E1
        assertRejectedAfterALaterWriter(ALL_PERMITS);
    }

    @Scenario(Guarantee.WRITE_LOCK)
    default void readerThatAWriterHasOvertakenStoresNothing() throws SQLException { // E23
        assertRejectedAfterALaterWriter(1);
    }

    @Scenario(Guarantee.WRITE_LOCK)
    default void writerRejectsOnlyEarlierHolders() { // E2
        for (Mode mode : List.of(Mode.FENCED, Mode.AUTO_COMMIT)) {
            Account shared = Account.shared(scene().fixture);
            Step deposit = execute(shared.depositSql(1));

            scene().call(withPermits(ALL_PERMITS, mode, shared, deposit)).succeeds();
            scene().call(withPermits(1, mode, shared, deposit)).succeeds();

            assertThatThrownBy(shared::tryDepositOfPredecessor).isInstanceOf(StaleTokenException.class);
            assertThat(shared.balance()).isEqualTo(2);
        }
    }

    private void assertRejectedAfterALaterWriter(int permits) throws SQLException {
        Account shared = Account.shared(scene().fixture);
        Pause pause = scene().pause();
        Step deposit = execute(shared.depositSql(1));
        Call holder = scene().callUntil(pause, withPermits(permits, Mode.AUTO_COMMIT, shared, deposit, pause, deposit));

        shared.takeOver();
        pause.resume();

        holder.failure().isInstanceOf(StaleTokenException.class);
        assertThat(shared.balance()).isEqualTo(SUCCESSORS_DEPOSIT + 1);
        for (Account other : List.of(
                Account.shared(scene().fixture), Account.shared(scene().fixture).known())) {
            new Takeover(scene(), other).assertNoLoss(work -> withPermits(permits, Mode.FENCED, other, work));
        }
    }
}
