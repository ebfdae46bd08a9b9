package io.reactivelock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;

class ReplyTimesTest {
    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final ReplyTimes replies = new ReplyTimes(time);

    private void reply(int commandsAhead, long micros) {
        long quickUntil = replies.onCall(commandsAhead);
        time.advanceTimeBy(Duration.of(micros, ChronoUnit.MICROS));
        replies.onReply(quickUntil);
    }

    private boolean waitsBehindACall() {
        replies.onCall(1);
        return replies.isWorthWaiting(2);
    }

    @Test
    void waitsOnANetworkOnlyBehindManyCommands() {
        reply(0, 1_000);
        reply(100, 1_000);

        assertThat(waitsBehindACall()).isFalse();
        assertThat(replies.isWorthWaiting(16)).isTrue();
    }

    @Test
    void keepsWaitingOnLoopbackAfterAPause() {
        reply(0, 60);
        reply(0, 5_000_000);

        assertThat(waitsBehindACall()).isTrue();
    }

    @Test
    void recognisesLoopbackWhileTheClientIsBusy() {
        reply(15, 450);

        assertThat(waitsBehindACall()).isTrue();
    }

    @Test
    void waitsOnTrialForAFewCallsWhileAllRepliesAreSlow() {
        int waits = 0;
        for (int i = 0; i < 512; i++) {
            reply(15, 1_000);
            waits += replies.isWorthWaiting(15) ? 1 : 0;
        }

        assertThat(waits).isEqualTo(16);
    }

    @Test
    void doesNotWaitForAnOverdueReply() {
        reply(0, 60);
        replies.onCall(1);
        time.advanceTimeBy(Duration.ofMillis(10));

        assertThat(replies.isWorthWaiting(2)).isFalse();
    }
}
