package io.reactivelock.postgresql;

import static io.reactivelock.BackendChecks.assertNothingBlocks;
import static io.reactivelock.BackendChecks.call;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.PostgresServer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** G1: no call blocks the caller's or the driver's thread, including the first call. */
class PostgresBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks, on the pool or on the dedicated connection")
    void nothingBlocks() {
        try (PostgresServer server = PostgresServer.start();
                PostgresFixture fixture = new PostgresFixture(server)) {
            PostgresLockBackend backend = fixture.otherBackend();
            call(() -> backend.signals().next());
            assertNothingBlocks(backend);
        }
    }
}
