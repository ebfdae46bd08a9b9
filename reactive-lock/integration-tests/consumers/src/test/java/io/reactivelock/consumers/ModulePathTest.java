package io.reactivelock.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.JavaProgram;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.maven.shared.invoker.MavenInvocationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Puts each project of {@link ArtifactProjects} on the module path, with only the libraries that Maven gives it. */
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

    private static final Pattern NOT_NEEDED = Pattern.compile(String.join(
            "|",
            // annotations
            "org\\.jspecify|org\\.checkerframework.*|.*\\.annotations?",
            // native code, which has a fallback in Java
            "io\\.netty\\..*(epoll|kqueue|macos|tcnative|quic).*",
            // codecs that no store or guard uses
            "io\\.netty\\.codec\\.(compression|marshalling|protobuf|unused)",
            // Jackson 3, which Vert.x uses only if Jackson 2 is absent
            "tools\\.jackson\\.(core|databind)",
            // an application requires these for its own use of Vert.x's JSON, and of Spring
            "com\\.fasterxml\\.jackson\\.core|org\\.apache\\.commons\\.logging"));

    @BeforeAll
    static void resolve() throws IOException, MavenInvocationException {
        Set<String> projects = new TreeSet<>(ArtifactProjects.withProgram());
        projects.addAll(List.of(ArtifactProjects.README, "reactive-lock-kotlin"));
        ArtifactProjects.resolved(List.copyOf(projects));
    }

    static List<String> otherProjects() throws IOException {
        List<String> others = new ArrayList<>(ArtifactProjects.withProgram());
        others.removeAll(STORES);
        return others;
    }

    /** Maven and Gradle load all modules for tests, so the artifacts for tests need not require their libraries. */
    static Stream<String> projectsForProduction() throws IOException {
        return ArtifactProjects.withProgram().stream().filter(project -> !project.startsWith("reactive-lock-test"));
    }

    @Test
    @DisplayName("runs the README's program")
    void runsTheReadme() throws Exception {
        String program = Files.readString(Path.of("../../../docs/example/src/main/java/Shop.java"));
        program =
                Page.replace(program, "redis://localhost", RedisServer.shared().uri());
        program = Page.replace(
                program,
                "r2dbc:postgresql://postgres:secret@localhost/postgres",
                PostgresServer.shared().r2dbcUrl());
        // A developer's own variables must not redirect the test.
        program = program.replace("System.getenv()", "java.util.Map.<String, String>of()");

        assertThat(Program.of(ArtifactProjects.README).runAsModule("Shop", program))
                .contains("Sold: 1\n");
    }

    @ParameterizedTest(name = "{0}")
    @FieldSource("STORES")
    @DisplayName("takes a lock in each store")
    void runsAStore(String project) throws Exception {
        String program = ArtifactProjects.program(project);

        assertThat(Program.of(project).environment(Servers.of(program)).runAsModule("Main", program))
                .contains("held ");
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("otherProjects")
    @DisplayName("runs the program of each other artifact")
    void runsAnotherArtifact(String project) throws Exception {
        runsAStore(project);
    }

    /** A driver uses some libraries only for a password or a proxy, so a run does not miss them. */
    @ParameterizedTest(name = "{0}")
    @MethodSource("projectsForProduction")
    @DisplayName("gets the module of each library")
    void resolvesEachLibrary(String project) throws IOException {
        assertResolved(project, ArtifactProjects.program(project));
    }

    @Test
    @DisplayName("gets the module of each library for coroutines")
    void resolvesEachLibraryForCoroutines() throws IOException {
        assertResolved("reactive-lock-kotlin", "import io.reactivelock.LockClient");
    }

    private static void assertResolved(String project, String program) throws IOException {
        List<Path> libraries = JavaProgram.split(UserProjects.classPath(project));

        assertThat(new UserModule(libraries, program).unresolved())
                .as("the modules that %s lacks; see reactive-lock/packaging/requires/README.md", project)
                .filteredOn(NOT_NEEDED.asMatchPredicate().negate())
                .isEmpty();
    }
}
