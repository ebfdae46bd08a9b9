package io.reactivelock.compatibility;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.ChildProcess;
import io.reactivelock.releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MovedScriptsTest {
    /** The copy of the successor only prints its arguments: the real one would start Maven inside this build. */
    @ParameterizedTest
    @CsvSource({
        "benchmarks/run, benchmarks/speed/run",
        "reactive-lock/chaos/run, benchmarks/chaos/run",
        "reactive-lock/mutations/run, benchmarks/mutations/run"
    })
    void oldScriptPassesItsArgumentsOn(String old, String successor, @TempDir Path root) throws IOException {
        Files.writeString(copy(successor, root), "#!/bin/sh\nprintf '[%s]' \"$@\"\n");

        assertThat(ChildProcess.run(new ProcessBuilder(copy(old, root).toString(), "--results", "my folder")))
                .contains("use " + successor)
                .endsWith("[--results][my folder]");
    }

    private static Path copy(String script, Path root) throws IOException {
        Files.createDirectories(root.resolve(script).getParent());
        return Files.copy(Release.checkout().resolve(script), root.resolve(script), COPY_ATTRIBUTES);
    }
}
