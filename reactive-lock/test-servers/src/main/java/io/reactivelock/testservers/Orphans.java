package io.reactivelock.testservers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps a process that a test has started itself from outliving the test's JVM. The servers here do not need it. */
public final class Orphans {
    private Orphans() {}

    /**
     * Kills a process and its children when this JVM exits for any reason, even if the process is stopped. The test
     * should still end the process itself. Does nothing on Windows.
     *
     * @param process the process that the test has started
     * @throws IOException if the watchdog cannot start
     */
    public static void prevent(ProcessHandle process) throws IOException {
        if (Reaper.IS_WINDOWS) {
            return;
        }
        Path directory = Files.createTempDirectory("reactive-lock-process-");
        Path pidFile = Files.writeString(directory.resolve("pid"), process.pid() + "\n");
        Reaper reaper = Reaper.of(pidFile, "KILL", directory);
        // The watchdog ends with the process, because another process can get its id later.
        var _ = process.onExit().thenRun(reaper::close);
    }
}
