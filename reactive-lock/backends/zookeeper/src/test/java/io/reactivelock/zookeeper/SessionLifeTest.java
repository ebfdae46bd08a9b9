package io.reactivelock.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SessionLifeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @Test
    @DisplayName("H3: the session timeout counts from the newest request that has certainly reached the leader")
    void countsFromTheNewestRequestKnownToTheLeader() {
        SessionLife life = new SessionLife();
        long begin = life.now();
        life.begins(begin);
        assertThat(life.keptUntil(begin + seconds(3), TIMEOUT)).isEqualTo(begin + seconds(40));

        life.answered(begin + seconds(4), TIMEOUT);
        life.answered(begin + seconds(8), TIMEOUT);

        // with two ticks of 20 s, the last ping of the leader may be 10 s old
        assertThat(life.keptUntil(begin + seconds(9), TIMEOUT)).isEqualTo(begin + seconds(40));
        assertThat(life.keptUntil(begin + seconds(13), TIMEOUT)).isEqualTo(begin + seconds(43));
        // a paused client has sent no newer heartbeat
        assertThat(life.keptUntil(begin + seconds(47), TIMEOUT)).isEqualTo(begin + seconds(48));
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
        SessionLife life = new SessionLife();
        life.begins(0);
        int touched = 0;
        boolean unreported = false;
        for (int second = 0; second < 60; second++) {
            long kept = life.keptUntil(seconds(second), TIMEOUT);
            assertThat(kept).isLessThanOrEqualTo(seconds(touched + 40L));
            if (beatInterval <= 5) {
                assertThat(kept).isGreaterThanOrEqualTo(seconds(second + 30L));
            }
            if (second % beatInterval == 0) {
                life.answered(seconds(second), TIMEOUT);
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
