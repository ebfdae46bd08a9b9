package io.reactivelock.mongodb;

import static io.reactivelock.BackendChecks.assertNothingBlocks;

import io.reactivelock.BlockingCanary;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class MongoBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        assertNothingBlocks(MongoFixture.otherBackend());
    }
}
