package io.reactivelock.kubernetes;

import static io.reactivelock.BackendChecks.assertNothingBlocks;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** G1: no call blocks a non-blocking thread, including the first call and the read of the token. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class KubernetesBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        try (TestNamespace namespace = new TestNamespace()) {
            KubernetesServer server = namespace.server;
            assertNothingBlocks(namespace.open(namespace.builder(server.port()).tokenFile(server.tokenFile())));
        }
    }
}
