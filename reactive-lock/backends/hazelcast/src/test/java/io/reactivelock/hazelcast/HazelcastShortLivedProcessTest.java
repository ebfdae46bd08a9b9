package io.reactivelock.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testservers.HazelcastCluster;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs apart from the other contracts, which need not wait for a class that captures the log. */
@ChangesJvm("Reactor's loggers")
@Tag("full")
class HazelcastShortLivedProcessTest {
    @RegisterExtension
    private final LogCapture log = new LogCapture();

    @Test
    @DisplayName("H20: Hazelcast has no dates, so a process that tries once warns that the lock may have expired")
    void warnsAProcessThatTriesOnce() {
        HazelcastInstance client = HazelcastCluster.shared().client();

        new ShortLivedProcessContract() {
            @Override
            public LockBackend backend() {
                return HazelcastFixture.backend(client);
            }

            @Override
            public LockBackend another() {
                return backend();
            }

            @Override
            public boolean hasWarnedAbout(String lockName) {
                return log.getErrContent().contains("'" + lockName + "' counts as held, but its lease may have");
            }
        }.servesAProcessThatTriesOnce();
    }
}
