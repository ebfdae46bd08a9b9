package io.reactivelock.conformance;

import static io.reactivelock.conformance.Step.call;
import static io.reactivelock.conformance.Step.execute;
import static io.reactivelock.conformance.Write.locked;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.fencing.StaleTokenException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;

/** Scenarios in which a holder has two leases. */
public interface SeveralLocksScenarios {
    Scene scene();

    @Scenario(Guarantee.OUTER_LOCK)
    default void takeoverOfEitherLockLosesNoUpdate() throws SQLException { // E23
        for (int takenOver = 0; takenOver < 2; takenOver++) {
            List<Account> accounts = scene().twoAccounts();
            Takeover takeover = new Takeover(scene(), accounts.get(takenOver));

            takeover.assertNoLoss(work -> Write.of(Mode.FENCED, accounts, work));

            accounts.forEach(Account::awaitRelease);
        }
    }

    @Scenario(Guarantee.OUTER_LOCK)
    default void rejectsANestedCallUnderAStaleLock() throws SQLException { // E23
        Account outer = scene().knownAccount();
        Account inner = scene().knownAccount();
        Pause pause = scene().pause();
        Step nested = call(locked(inner, inner.deposit()));
        Call holder = scene().callUntil(pause, Write.of(Mode.AUTO_COMMIT, outer, pause, nested));

        outer.takeOver();
        pause.resume();

        holder.failure().isInstanceOf(StaleTokenException.class);
        assertThat(inner.balance()).isZero();
    }

    /** The server terminates the outer transaction, as it does for a paused holder. The client has not noticed yet. */
    @Scenario(Guarantee.OUTER_LOCK)
    default void callForAnotherLockStoresNothingInsideStaleWork() throws SQLException { // E23
        Account outer = scene().knownAccount();
        Account inner = scene().knownAccount();
        Bank bank = scene().fixture.bank;
        AtomicLong session = new AtomicLong();
        Step findSession = work -> work.query(bank.sessionQuery(), session::set);
        Pause pause = scene().pause();
        Call holder = scene().callUntil(pause, locked(outer, findSession, pause, call(locked(inner, inner.deposit()))));

        bank.terminate(session.get());
        outer.takeOver();
        pause.resume();

        holder.failure();
        assertThat(inner.balance()).isZero();
    }

    @Scenario(Guarantee.LOSS)
    default void lossOfEitherLockRollsBack() { // B7
        for (int lost = 0; lost < 2; lost++) {
            List<Account> accounts = scene().twoAccounts();
            Account account = accounts.get(lost);
            Pause pause = scene().pause();
            Call holder = scene().callUntil(pause, Write.of(Mode.FENCED, accounts, account.deposit(), pause));

            scene().fixture.endLease(account);
            holder.failure().isInstanceOf(LeaseLostException.class);
            pause.resume();
            accounts.forEach(Account::awaitRelease);

            scene().deposit(account);
            assertThat(account.balance()).as("lost lock %d", lost).isOne();
        }
    }

    /** Each holder writes directly under its permit, and then under a lock of its own. The earliest writes first. */
    @Scenario(Guarantee.SHARED_LEASE)
    default void laterPermitMakesNoWriteStale() { // E23
        Account shared = Account.shared(scene().fixture);
        List<Runnable> writes = new ArrayList<>();
        for (Account own : scene().knownAndNewAccount()) {
            Pause pause = scene().pause();
            Step direct = execute(own.depositSql(1));
            Step nested = call(locked(own, own.deposit()));
            Call holder = scene().callUntil(pause, Write.of(Mode.PERMIT, shared, direct, pause, direct, nested));
            writes.add(() -> {
                pause.resume();
                holder.succeeds();
                assertThat(own.balance()).isEqualTo(3);
            });
        }

        writes.forEach(Runnable::run);
    }

    @Scenario(Guarantee.SHARED_LEASE)
    default void lockUnderAPermitIsStillChecked() throws SQLException { // E1
        Account shared = Account.shared(scene().fixture);
        Account own = scene().knownAccount();

        new Takeover(scene(), own).assertNoLoss(work -> Write.of(Mode.PERMIT, shared, call(locked(own, work))));
    }

    @Scenario(Guarantee.SILENT_STORE)
    default void sendsAllReleasesBeforeAnyIsAnswered() { // C8
        List<Account> accounts = scene().twoAccounts();
        Account first = accounts.get(0);
        Pause pause = scene().pause();
        Call holder = scene().callUntil(pause, Write.of(Mode.FENCED, accounts, first.deposit(), pause));

        scene().fixture.releaseReplies.hold();
        pause.resume();

        accounts.get(1).awaitRelease();
        if (scene().has(Difference.NESTED_RELEASES)) {
            assertThat(first.isLocked()).isTrue();
        } else {
            // After the wait time, which equals the usual limit, the call would send it anyway.
            Patience.polling().atMost(Patience.LIMIT.dividedBy(2)).until(() -> !first.isLocked());
        }
        scene().fixture.releaseReplies.resume();
        holder.succeeds();
        assertThat(first.balance()).isOne();
    }

    @Scenario(Guarantee.SILENT_STORE)
    @Tag("undelayed") // the short wait time also limits the advance of a blocking client
    default void committedCallSucceedsIfNoReleaseIsAnswered() { // C8
        List<Account> accounts = scene().twoAccounts();
        Account first = accounts.get(0);
        Pause pause = scene().pause();
        Call holder = scene().repeatUntil(pause, Write.of(Mode.SHORT_WAIT, accounts, first.deposit(), pause));

        scene().fixture.releaseReplies.hold();
        pause.resume();

        holder.succeeds();
        assertThat(first.balance()).isOne();
    }
}
