package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The gate must also pass in a container that forbids namespaces, so this test runs at night. */
@Tag("nightly")
@ExtendWith(PgpoolExtension.class)
class PgpoolTest {
    /** The column of {@code /proc/sysvipc/shm} with the process that has created a segment. */
    private static final int CREATOR = 4;

    @Test
    @DisplayName("A killed Pgpool-II leaves no shared memory")
    void leavesNoSharedMemoryAfterAKill() throws IOException {
        assumeTrue(Pgpool.allowsNamespaces(), "this system forbids namespaces");
        try (PostgresServer server = PostgresServer.start();
                Pgpool pooler = Pgpool.start(server)) {
            String pid = Long.toString(pooler.process().pid());
            assertThat(Files.readString(Path.of("/proc", pid, "maps"))).contains("/SYSV");

            pooler.process().kill();

            assertThat(Files.readAllLines(Path.of("/proc/sysvipc/shm")))
                    .noneMatch(
                            segment -> segment.trim().split(" +", -1)[CREATOR].equals(pid));
        }
    }
}
