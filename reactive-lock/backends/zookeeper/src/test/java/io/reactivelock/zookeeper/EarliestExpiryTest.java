package io.reactivelock.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EarliestExpiryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @Test
    @DisplayName("H3: the session timeout counts from the newest request that has certainly reached the leader")
    void countsFromTheNewestRequestKnownToTheLeader() {
        EarliestExpiry expiry = new EarliestExpiry(() -> TIMEOUT);
        long begin = expiry.now();
        expiry.begins(begin);
        assertThat(expiry.keptUntil(begin + seconds(3))).isEqualTo(begin + seconds(40));

        expiry.answered(begin + seconds(4));
        expiry.answered(begin + seconds(8));

        // with two ticks of 20 s, the last ping of the leader may be 10 s old
        assertThat(expiry.keptUntil(begin + seconds(9))).isEqualTo(begin + seconds(40));
        assertThat(expiry.keptUntil(begin + seconds(13))).isEqualTo(begin + seconds(43));
        // a paused client has sent no newer heartbeat
        assertThat(expiry.keptUntil(begin + seconds(47))).isEqualTo(begin + seconds(48));
    }

    @Test
    @DisplayName("H3: the computed expiry is never later than a simulated leader's, for any tick and heartbeat")
    void neverExceedsTheExpiryOfASimulatedLeader() {
        for (int pingInterval = 1; pingInterval <= 10; pingInterval++) {
            for (int beatInterval = 1; beatInterval <= 15; beatInterval++) {
                for (int phase = 0; phase < pingInterval; phase++) {
                    compareWithLeader(pingInterval, phase, beatInterval);
                }
            }
        }
    }

    private static void compareWithLeader(int pingInterval, int phase, int beatInterval) {
        EarliestExpiry expiry = new EarliestExpiry(() -> TIMEOUT);
        expiry.begins(0);
        int touched = 0;
        boolean unreported = false;
        for (int second = 0; second < 60; second++) {
            long kept = expiry.keptUntil(seconds(second));
            assertThat(kept).isLessThanOrEqualTo(seconds(touched + 40L));
            if (beatInterval <= 5) {
                assertThat(kept).isGreaterThanOrEqualTo(seconds(second + 30L));
            }
            if (second % beatInterval == 0) {
                expiry.answered(seconds(second));
                unreported = true;
            }
            if (unreported && second % pingInterval == phase) {
                touched = second;
                unreported = false;
            }
        }
    }

    private static long seconds(long seconds) {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
