package io.reactivelock.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.chaos.fault.LockLog.Entered;
import io.reactivelock.chaos.fault.LockLog.Left;
import io.reactivelock.chaos.fault.LockLog.Marked;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The replay of the servers' own log")
class ReplayedLogTest {
    private static final long ANNA = 11;
    private static final long CARA = 12;
    private static final long BERT = 13;

    /** Anna holds the lock until after 200. Bert follows, because Cara has left the queue. */
    private final ReplayedLog record = new ReplayedLog(List.of(
            new Marked(100),
            new Entered("a", "1", ANNA),
            new Entered("a", "2", CARA),
            new Entered("a", "3", BERT),
            new Left("a", "2"),
            new Marked(200),
            new Left("a", "1"),
            new Marked(300)));

    @Test
    @DisplayName("accepts a lease that was handed out after the servers granted its lock")
    void acceptsALeaseAfterItsGrant() {
        assertThat(record.check(granted(ANNA, 101))).isEmpty();
        assertThat(record.check(granted(BERT, 201))).isEmpty();
    }

    @Test
    @DisplayName("H5: reports a lease that was handed out before its grant, or without a grant")
    void reportsALeaseBeforeItsGrantOrWithoutOne() {
        assertThat(record.check(granted(BERT, 199)))
                .hasValueSatisfying(violation -> assertThat(violation.rule()).isEqualTo(HistoryRule.HELD_ON_RECORD));
        assertThat(record.check(granted(CARA, 250)))
                .hasValueSatisfying(
                        violation -> assertThat(violation.description()).contains("never"));
    }

    @Test
    @DisplayName("H16: keeps a waiter's first token when its node moves to another session")
    void keepsTheTokenOfAMovedNode() {
        ReplayedLog moved = new ReplayedLog(List.of(
                new Entered("a", "1", ANNA),
                new Entered("a", "2", CARA),
                new Entered("a", "2", BERT),
                new Marked(200),
                new Left("a", "1")));

        assertThat(moved.check(granted(CARA, 201))).isEmpty();
        assertThat(moved.check(granted(CARA, 199))).isPresent();
        assertThat(moved.check(granted(BERT, 201))).isPresent();
    }

    @Test
    @DisplayName("A1: lists the places that are still taken at the end")
    void listsThePlacesThatAreStillTaken() {
        assertThat(record.taken()).containsExactly("a 3");
    }

    private static HistoryEntry.Granted granted(long token, long handedOut) {
        return new HistoryEntry.Granted("a", new FencingToken(token, new Holder(1, 1)), 0, handedOut);
    }
}
