package io.reactivelock.fencing.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the sources, because the compiler inlines constants and drops the imports that only Javadoc uses. */
class PackagesTest {
    private static final Path ROOT = Path.of("src/main/java/io/reactivelock/fencing/internal");

    /** The layer of each package, where the root has an empty name. */
    private static final Map<String, Integer> LAYERS = Map.ofEntries(
            Map.entry("", 7),
            Map.entry("application", 7),
            Map.entry("once", 7),
            Map.entry("dialects", 6),
            Map.entry("mysql", 5),
            Map.entry("postgresql", 5),
            Map.entry("fence", 4),
            Map.entry("call", 3),
            Map.entry("liveness", 2),
            Map.entry("session", 1),
            Map.entry("text", 1));

    private static final Pattern PROTOCOL_CLASS =
            Pattern.compile("io\\.reactivelock\\.fencing\\.internal\\.((?:[a-z]+\\.)?)[A-Z]");

    @Test
    void eachPackageImportsOnlyFromLowerLayers() throws IOException {
        for (Path file : sources(ROOT)) {
            String own = ROOT.relativize(file.getParent()).toString();
            assertThat(LAYERS).containsKey(own);
            int layer = LAYERS.getOrDefault(own, 0);

            // Packages without a layer belong to fencing-guard-core, which cannot depend on this module.
            assertThat(PROTOCOL_CLASS.matcher(Files.readString(file)).results())
                    .map(found -> found.group(1).replace(".", ""))
                    .as("the packages that %s imports", file)
                    .noneMatch(other -> !other.equals(own) && LAYERS.getOrDefault(other, 0) >= layer);
        }
    }

    @Test
    void mySqlImportsNothingOfPostgres() throws IOException {
        for (Path file : sources(ROOT.resolve("mysql"))) {
            assertThat(Files.readAllLines(file))
                    .as("the imports of %s", file)
                    .noneMatch(line -> line.startsWith("import ") && line.contains(".postgresql."));
        }
    }

    private static List<Path> sources(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            List<Path> sources =
                    files.filter(file -> file.toString().endsWith(".java")).toList();
            assertThat(sources).isNotEmpty();
            return sources;
        }
    }
}
