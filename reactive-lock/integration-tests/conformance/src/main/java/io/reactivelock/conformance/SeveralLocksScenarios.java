package io.reactivelock.conformance;

import static io.reactivelock.conformance.Step.call;
import static io.reactivelock.conformance.Step.execute;
import static io.reactivelock.conformance.Write.locked;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.StaleTokenException;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Scenarios in which a holder has several leases. */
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

    @Scenario(Guarantee.OUTER_LOCK)
    default void rejectsAStatementOutsideATransactionUnderAStaleOuterLock() throws SQLException { // E23
        Account outer = scene().knownAccount();
        Account inner = scene().knownAccount();
        Pause pause = scene().pause();
        Step deposit = execute(inner.depositSql(1));
        Step nested = call(Write.of(Mode.AUTO_COMMIT, inner, deposit, pause, deposit));
        Call holder = scene().callUntil(pause, Write.of(Mode.AUTO_COMMIT, outer, nested));

        outer.takeOver();
        pause.resume();

        holder.failure().isInstanceOf(StaleTokenException.class);
        assertThat(inner.balance()).isOne();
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

    @Scenario(Guarantee.ENFORCED_TABLE)
    default void enforcedTableAcceptsATransferUnderSeveralLocks() { // E17
        List<Account> accounts = scene().twoAccounts();
        Account from = accounts.get(0);
        Account to = accounts.get(1);

        scene().call(Write.of(Mode.FENCED, accounts, from.book(), to.book())).succeeds();
        for (Mode inner : List.of(Mode.FENCED, Mode.AUTO_COMMIT)) {
            scene().call(Write.of(Mode.AUTO_COMMIT, from, call(Write.of(inner, to, from.book(), to.book()))))
                    .succeeds();
        }

        assertThat(accounts).extracting(Account::bookings).containsOnly(3);
    }

    /** The finished call's lock passes to its next holder before the task's transaction, or during it. */
    @Scenario(Guarantee.FINISHED_LOCK)
    default void taskWithItsOwnLockOutlivesTheCallThatStartedIt() throws SQLException { // E23
        for (Mode mode : List.of(Mode.FENCED, Mode.AUTO_COMMIT)) {
            for (boolean isTakenOverFirst : List.of(true, false)) {
                Account finished = scene().knownAccount();
                Account own = scene().knownAccount();
                Pause pause = scene().pause();
                Step deposit = execute(own.depositSql(1));
                Write followUp = locked(own, deposit, pause, deposit);
                CompletableFuture<Void> signal = new CompletableFuture<>();
                CompletableFuture<CompletableFuture<?>> started = new CompletableFuture<>();
                Step start = Step.observe(work -> started.complete(work.callAfter(signal, followUp)));
                scene().call(Write.of(mode, finished, execute(finished.depositSql(1)), start))
                        .succeeds();
                finished.awaitRelease();
                Call task = new Call(started.join(), () -> {});

                if (isTakenOverFirst) {
                    finished.takeOver();
                }
                signal.complete(null);
                if (pause.isReachedBy(task) && !isTakenOverFirst) {
                    assertThat(finished.tryTakeOver())
                            .as("the next holder need not wait")
                            .isTrue();
                }
                pause.resume();

                if (scene().has(Difference.CARRIED_LEASE)) {
                    task.failure().isInstanceOf(FencingException.class).hasMessageContaining(finished.name());
                    assertThat(own.balance()).isZero();
                } else {
                    task.succeeds();
                    assertThat(own.balance()).isEqualTo(2);
                }
            }
        }
    }

    /**
     * The lowest count omits what a pool sends to open or validate a connection. A form that nests its calls
     * takes only ten locks, and may prepare and send an advance for each.
     */
    @Scenario(Guarantee.MANY_LOCKS)
    @Tag("undelayed")
    default void hundredLocksShareTheirRoundTrips() { // E15
        List<Account> accounts = Stream.generate(scene()::newAccount)
                .limit(scene().locksAllAtOnce() ? 100 : 10)
                .toList();
        Account account = accounts.getFirst();
        Write write = Write.of(Mode.FENCED, accounts, execute(account.depositSql(1)));
        int calls = Environment.POOL_SIZE + 2;

        List<Integer> roundTrips = Stream.generate(() ->
                        scene().fixture.roundTripsOf(() -> scene().call(write).succeeds()))
                .limit(calls)
                .toList();

        assertThat(Collections.min(roundTrips)).isBetween(1, scene().locksAllAtOnce() ? 8 : 8 + 2 * accounts.size());
        assertThat(account.balance()).isEqualTo(calls);
        assertThat(accounts).allMatch(Account::hasFence);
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
