package io.reactivelock.speed.waiting;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("nightly")
class WaitersTest {
    private static final int WAITERS = 1_000;
    private static final Duration LEASE_TIME = Duration.ofMinutes(10);
    private static final Duration PERIOD = Duration.ofSeconds(6);

    @Test
    void measuresWaitersOnOneServer() {
        try (RedisServer server = RedisServer.start();
                RedisStats redis = new RedisStats(server.uri())) {
            SilentWaiters measured = SilentWaiters.measure(server.uri(), WAITERS, LEASE_TIME, PERIOD, redis);

            assertThat(measured.callsPerSecond()).isPositive();
            assertThat(measured.freeCycleRatio()).isPositive();
        }
    }

    @Test
    void countsTheCallsOfWaitersInACluster() {
        assertThat(ClusterWaiters.callsPerSecond(WAITERS, LEASE_TIME, PERIOD)).isPositive();
    }
}
