package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the README in an empty folder, with the addresses of the test servers. */
@Tag("long")
@DisplayName("The README's pom, program and command")
class ReadmeTest {
    private static final String MAVEN = "mvn ";

    @Test
    @DisplayName("write to a guarded table")
    void writeToAGuardedTable(@TempDir Path folder) throws Exception {
        Page readme = Page.read("README.md");
        Path sources = Files.createDirectories(folder.resolve("src/main/java"));
        Files.writeString(sources.resolve("Shop.java"), program());
        Path pom = Files.writeString(folder.resolve("pom.xml"), readme.block("xml", "<project"));
        String command = readme.block("sh", MAVEN).strip();

        assertThat(command).startsWith(MAVEN);
        assertThat(UserProjects.run(
                        pom,
                        new Properties(),
                        List.of(command.substring(MAVEN.length()).split(" "))))
                .contains("Sold: 1\n");
    }

    static String program() throws IOException {
        String program = Page.read("README.md").block("java", "void main(");
        program =
                Page.replace(program, "redis://localhost", RedisServer.shared().uri());
        return Page.replace(
                program,
                "r2dbc:postgresql://postgres:secret@localhost/postgres",
                PostgresServer.shared().r2dbcUrl());
    }
}
