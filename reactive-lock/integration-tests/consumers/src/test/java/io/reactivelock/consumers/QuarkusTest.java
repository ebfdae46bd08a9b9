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
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of the application that docs/quarkus.md shows. Quarkus starts it, and they buy over HTTP. */
@Tag("nightly")
@DisplayName("The application of the page on Quarkus")
class QuarkusTest {
    private static final Path APPLICATION = Path.of("..", "quarkus");

    /** Apart from this repository, for Quarkus would take versions from the poms of a build around it. */
    @TempDir
    private Path folder;

    /** The newest of which all parts can be had, and the one with long support. */
    @ParameterizedTest(name = "passes its tests on Quarkus {0}")
    @ValueSource(strings = {"3.38.2", "3.33.2"})
    void passes(String version) throws IOException, MavenInvocationException {
        copy();
        Properties properties = new Properties();
        properties.setProperty("quarkus.version", version);

        assertThat(UserProjects.run(folder.resolve("pom.xml"), properties, List.of("test")))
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
