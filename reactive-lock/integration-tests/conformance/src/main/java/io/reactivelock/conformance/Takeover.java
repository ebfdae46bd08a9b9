package io.reactivelock.conformance;

import static io.reactivelock.conformance.Account.SUCCESSORS_DEPOSIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.StaleTokenException;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;

/** A successor that arrives between a holder's read of an account and its write. */
record Takeover(Scene scene, Account account) {
    /**
     * If the holder's transaction has locked the fence, the successor must wait. Otherwise, the holder must be rejected.
     *
     * @param around returns the holder's call for its work
     */
    void assertNoLoss(Function<Step, Write> around) throws SQLException {
        Pause pause = scene.pause();
        Call holder =
                scene.callUntil(pause, around.apply(work -> work.run(List.of(account.read(), pause, account.store()))));

        boolean isTakenOver = account.tryTakeOver();
        pause.resume();
        if (isTakenOver) {
            // With innodb_snapshot_isolation, MariaDB rejects a reader's UPDATE before the guard checks the commit.
            holder.failure()
                    .satisfiesAnyOf(
                            error -> assertThat(error).isInstanceOf(StaleTokenException.class),
                            error -> assertThat(error).hasMessageContaining("Record has changed since last read"));
        } else {
            Patience.outcome(holder.result());
            account.takeOver();
        }

        assertThat(account.balance()).isEqualTo(SUCCESSORS_DEPOSIT + (holder.hasSucceeded() ? 1 : 0));
        account.awaitRelease();
    }

    /** The holder must overwrite the successor's deposit. */
    void assertLoss(Function<Step, Write> around) {
        assertThatThrownBy(() -> assertNoLoss(around)).isInstanceOf(AssertionError.class);
        assertThat(account.balance()).isOne();
    }
}
