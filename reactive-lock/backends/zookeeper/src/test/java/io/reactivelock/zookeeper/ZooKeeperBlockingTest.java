package io.reactivelock.zookeeper;

import static io.reactivelock.BackendChecks.assertNothingBlocks;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the backend under BlockHound, from its first call on. (G1) */
@Tag("nightly")
class ZooKeeperBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: no call blocks, from opening a session to closing it")
    void neverBlocksFromOpeningToClosing() {
        try (ZooKeeperEnsemble server = ZooKeeperEnsemble.start(1)) {
            // with the default session, a slow reply shortens a lease of 30 s
            assertNothingBlocks(
                    ZooKeeperLockBackend.create(server.connectString()).sessionTimeout(Duration.ofMinutes(4)));
        }
    }
}
