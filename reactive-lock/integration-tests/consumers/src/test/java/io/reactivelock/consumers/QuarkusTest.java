package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of the application that docs/quarkus.md shows. Quarkus starts it, and they buy over HTTP. */
@Tag("nightly")
@DisplayName("The application of the page on Quarkus")
class QuarkusTest {
    private static final Path APPLICATION = Path.of("..", "quarkus");

    /** Outside this repository, because Quarkus would take versions from the poms of an enclosing build. */
    @TempDir
    private Path folder;

    @Test
    void passesOnTheLongTermVersion() throws IOException, MavenInvocationException {
        copy();

        assertThat(UserProjects.run(folder.resolve("pom.xml"), new Properties(), List.of("test")))
                .containsPattern("Tests run: [1-9]\\d*, Failures: 0, Errors: 0, Skipped: 0");
    }

    private void copy() throws IOException {
        Files.copy(APPLICATION.resolve("pom.xml"), folder.resolve("pom.xml"));
        try (Stream<Path> sources = Files.walk(APPLICATION.resolve("src"))) {
            for (Path source : sources.toList()) {
                Files.copy(source, folder.resolve(APPLICATION.relativize(source).toString()));
            }
        }
    }
}
