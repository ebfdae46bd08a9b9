package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the reference application with its own pom, which the rest of the build does not read. */
@Tag("nightly")
class SpringExampleTest {
    private static final Path EXAMPLE = Path.of("../../spring-boot/example");

    @Test
    void aCopyPassesItsTestsInEachConfiguration(@TempDir Path copy) throws IOException, MavenInvocationException {
        Path pom = Files.copy(EXAMPLE.resolve("pom.xml"), copy.resolve("pom.xml"));
        try (Stream<Path> files = Files.walk(EXAMPLE.resolve("src"))) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(EXAMPLE.relativize(file)));
            }
        }

        String output = UserProjects.run(pom, new Properties(), List.of("verify"));

        for (String test : List.of("ShopTest", "LocalProfileTest", "ProductionProfileTest")) {
            assertThat(output).containsPattern("Tests run: [1-9].* Skipped: 0, .*\\." + test);
        }
        assertThat(copy.resolve("target/shop.jar")).exists();
    }
}
