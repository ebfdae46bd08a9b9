package io.reactivelock.speed.hotkey;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.subject.Subject;
import io.reactivelock.testservers.RedisServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
class DrainedQueueTest {
    /**
     * One call hands the lock over, and another may extend it. The bounds are wide because waiters on a busy machine
     * send their heartbeats late, so the subtracted number is an estimate.
     */
    @Test
    void handOffNeedsFewScriptCallsWithManyWaiters() {
        try (RedisServer server = RedisServer.start()) {
            assertThat(DrainedQueue.scriptCallsPerHandOff(Subject.REACTIVE_LOCK, server.uri()))
                    .isBetween(0.5, 4.0);
        }
    }
}
