package io.reactivelock.etcd;

import static io.reactivelock.BackendChecks.assertNothingBlocks;
import static io.reactivelock.BackendChecks.call;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.EtcdExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** G1: no call blocks a non-blocking thread, including the first call. */
@Tag("nightly")
class EtcdBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    @Test
    @DisplayName("G1: nothing blocks")
    void nothingBlocks() {
        try (EtcdFixture fixture = new EtcdFixture(ETCD.server())) {
            EtcdLockBackend backend = fixture.otherBackend();
            call(() -> backend.signals().next());
            assertNothingBlocks(backend);
        }
    }
}
