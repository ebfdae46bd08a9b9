package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each project of {@link ArtifactProjects} on the module path, with the manual's option and only the libraries
 * that Maven gives it.
 */
@Tag("nightly")
@DisplayName("A user's module with our artifacts alone")
class ModulePathTest {
    static final List<String> STORES = Stream.of(
                    "redis",
                    "postgresql",
                    "mysql",
                    "jdbc",
                    "etcd",
                    "zookeeper",
                    "mongodb",
                    "hazelcast",
                    "dynamodb",
                    "azure-blob",
                    "sqlserver")
            .map(store -> "reactive-lock-" + store)
            .toList();

    private static final String KOTLIN = "reactive-lock-kotlin";

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        Set<String> projects = new TreeSet<>(ArtifactProjects.withProgram());
        projects.addAll(List.of(ArtifactProjects.README, KOTLIN));
        ArtifactProjects.resolved(List.copyOf(projects));
    }

    static List<String> otherProjects() throws IOException {
        List<String> others = new ArrayList<>(ArtifactProjects.withProgram());
        others.removeAll(STORES);
        return others;
    }

    private static List<String> documentedOption() throws IOException {
        String command = Page.read("docs/supported.md").block("sh", "--add-modules");
        List<String> words = List.of(command.split("\\s+"));
        int option = words.indexOf("--add-modules");
        return words.subList(option, option + 2);
    }

    private static String readme() throws IOException {
        String program = Files.readString(Path.of("../../../docs/example/src/main/java/Shop.java"));
        program =
                Page.replace(program, "redis://localhost", RedisServer.shared().uri());
        program = Page.replace(
                program,
                "r2dbc:postgresql://postgres:secret@localhost/postgres",
                PostgresServer.shared().r2dbcUrl());
        // A developer's own variables must not redirect the test.
        return program.replace("System.getenv()", "java.util.Map.<String, String>of()");
    }

    @Test
    @DisplayName("runs the README's program")
    void runsTheReadme() throws Exception {
        assertThat(Program.of(ArtifactProjects.README).runAsModule("Shop", readme(), documentedOption()))
                .contains("Sold: 1\n");
    }

    @Test
    @DisplayName("fails without the option, with the error that the manual names")
    void failsWithoutTheOption() {
        assertThatThrownBy(() -> Program.of(ArtifactProjects.README).runAsModule("Shop", readme(), List.of()))
                .hasMessageContaining("NoClassDefFoundError");
    }

    @ParameterizedTest(name = "{0}")
    @FieldSource("STORES")
    @DisplayName("takes a lock in each store")
    void runsAStore(String project) throws Exception {
        String program = ArtifactProjects.program(project);

        assertThat(Program.of(project)
                        .environment(Servers.of(program))
                        .runAsModule("Main", program, documentedOption()))
                .contains("held ");
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("otherProjects")
    @DisplayName("runs the program of each other artifact")
    void runsAnotherArtifact(String project) throws Exception {
        runsAStore(project);
    }

    @Test
    @DisplayName("loads the bridge from Reactor to coroutines")
    void loadsTheBridgeToCoroutines() throws Exception {
        String program = """
                import io.reactivelock.LockClient;

                public class Main {
                    public static void main(String[] args) throws Exception {
                        System.out.println(Class.forName("kotlinx.coroutines.reactor.ReactorContext").getModule());
                    }
                }
                """;

        assertThat(Program.of(KOTLIN).runAsModule("Main", program, documentedOption()))
                .contains("module kotlinx.coroutines.reactor");
    }
}
