package io.reactivelock.speed.hotkey;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.speed.subject.Subject;
import io.reactivelock.testservers.RedisServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
class DrainedQueueTest {
    /**
     * One call hands over, and another one may extend. On a busy machine some waiters ask late, and the heartbeats that are taken off are
     * not quite as many as there were.
     */
    @Test
    void aHandOffIsAFewScriptCallsHoweverManyWait() {
        try (RedisServer server = RedisServer.start()) {
            assertThat(DrainedQueue.scriptCallsPerHandOff(Subject.REACTIVE_LOCK, server.uri()))
                    .isBetween(0.5, 4.0);
        }
    }
}
