package io.reactivelock.testservers;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "other systems run a file that is open for writing")
class UnpackedExecutableTest {
    @Test
    void waitsWhileTheFileIsOpenForWriting(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("server"), "#!/bin/sh\necho version 1\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        FutureTask<String> version = new FutureTask<>(() -> UnpackedExecutable.awaitRunnable(file));

        try (OutputStream writer = Files.newOutputStream(file, APPEND)) {
            writer.flush();
            new Thread(version).start();
            // the control, repeated so that the other thread meets the open file too
            for (int i = 0; i < 20; i++) {
                assertThatIOException().isThrownBy(new ProcessBuilder(file.toString())::start);
            }
            assertThat(version).isNotDone();
        }

        assertThat(version.get(2, TimeUnit.MINUTES)).isEqualTo("version 1\n");
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.MINUTES)
    void reportsOtherFailuresWithoutWaiting(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("not-executable"), "");

        assertThatIOException()
                .isThrownBy(() -> UnpackedExecutable.awaitRunnable(file))
                .withMessageContaining("not-executable");
    }
}
