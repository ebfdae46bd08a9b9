package io.reactivelock.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and runs {@code src/test/module} on the packed jars, with only a module path. */
@DisplayName("The published jars")
class ModulesTest {
    private static final Path MODULES = Path.of(System.getProperty("modules"));
    private static final Path BOM = Path.of("../../packaging/bom/pom.xml");

    @Test
    @DisplayName("name their date and commit in their manifest")
    void nameTheirDateAndCommit() throws IOException {
        for (Path jar : PublishedJars.all()) {
            try (JarFile file = new JarFile(jar.toFile())) {
                Attributes entries = file.getManifest().getMainAttributes();
                assertThat(entries.getValue("Reactive-Lock-Date") + " " + entries.getValue("Reactive-Lock-Commit"))
                        .as("the date and the commit of %s", jar.getFileName())
                        .matches("\\d{4}-\\d{2}-\\d{2} [0-9a-f]{40}");
            }
        }
    }

    @Test
    @DisplayName("have a module name in their manifest, and share no package")
    void haveModuleNamesAndShareNoPackage() throws IOException {
        List<Path> jars = PublishedJars.all();
        assertThat(jars.stream().map(PublishedJars::artifact))
                .as("the artifacts of %s", BOM)
                .containsExactlyInAnyOrderElementsOf(listed());

        for (Path jar : jars) {
            try (JarFile file = new JarFile(jar.toFile())) {
                assertThat(file.getManifest().getMainAttributes().getValue("Automatic-Module-Name"))
                        .as("Automatic-Module-Name of %s", jar.getFileName())
                        .startsWith("io.reactivelock.");
            }
        }
        Map<String, String> owners = new HashMap<>();
        List<String> shared = new ArrayList<>();
        for (Path jar : jars) {
            ModuleDescriptor module = descriptor(jar);
            for (String name : module.packages()) {
                String other = owners.put(name, module.name());
                if (other != null) {
                    shared.add(name + " in " + other + " and " + module.name());
                }
            }
        }
        assertThat(shared).isEmpty();
    }

    @Test
    @DisplayName("work in a user's named module")
    void workInANamedModule(@TempDir Path out) throws IOException, InterruptedException {
        StringWriter errors = new StringWriter();
        PrintWriter writer = new PrintWriter(errors, true);
        int compiled = ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(
                        writer,
                        writer,
                        "--module-path",
                        MODULES.toString(),
                        "-Xlint:all,-requires-automatic",
                        "-d",
                        out.toString(),
                        "src/test/module/module-info.java",
                        "src/test/module/user/User.java");
        assertThat(compiled).as(errors.toString()).isZero();

        RedisServer redis = RedisServer.shared();
        PostgresServer postgres = PostgresServer.shared();
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path log = out.resolve("log");
        Process user = new ProcessBuilder(
                        java.toString(),
                        "--module-path",
                        MODULES + System.getProperty("path.separator") + out,
                        "--module",
                        "user/user.User",
                        redis.uri(),
                        postgres.host(),
                        String.valueOf(postgres.port()),
                        postgres.database(),
                        postgres.username(),
                        postgres.password())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        boolean ended = user.waitFor(8, TimeUnit.MINUTES);
        user.destroyForcibly();

        assertThat(Files.readString(log)).contains("r2dbc", "mutiny ", "vertx 1");
        assertThat(ended).isTrue();
        assertThat(user.exitValue()).isZero();
    }

    private static List<String> listed() throws IOException {
        return Pattern.compile("<dependency>\\s*<groupId>.*</groupId>\\s*<artifactId>(.*)</artifactId>")
                .matcher(Files.readString(BOM))
                .results()
                .map(dependency -> dependency.group(1))
                .toList();
    }

    private static ModuleDescriptor descriptor(Path jar) {
        return ModuleFinder.of(jar).findAll().stream()
                .map(ModuleReference::descriptor)
                .findFirst()
                .orElseThrow();
    }
}
