package io.reactivelock.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the names that no compiler checks: scripts, flags, system properties, meters and routes. */
class ReleasedNamesTest {
    private static final Set<String> NOT_READ = Set.of("target", ".git", ".ci", "node_modules");
    private static final Map<String, Pattern> IN_JAVA = Map.of(
            "property", Pattern.compile("\"(reactivelock\\.[a-z.]+|REACTIVELOCK_[A-Z_]+)\""),
            "meter", Pattern.compile("\"((?:reactive\\.lock|fencing\\.guard)[a-z.]*)\""),
            "route", Pattern.compile("(?:Mapping\\(|router\\.\\w+\\(|@Endpoint\\(id = )\"([^\"]+)\""));
    private static final Pattern OPTION = Pattern.compile("names = (\\{[^}]*}|\"[^\"]*\")");
    private static final Pattern FLAG = Pattern.compile("\"(-[\\w-]+)\"");
    private static final Pattern SHELL_FLAG = Pattern.compile("= (--[\\w-]+) ]");
    private static final Pattern MAVEN_FLAG = Pattern.compile("<property>\\s*<name>!?(\\w+)</name>");
    private static final Map<String, String> RENAMED_COMMANDS = Map.of("Run.java", "SpeedRun.java");

    /** This flag only saved compile time. Maven ignores it now, so commands that pass it still work. */
    private static final String IGNORED_FLAG = "flag Maven -Dretest";

    private static Set<String> current;

    @BeforeAll
    static void read() throws IOException {
        current = names(Release.checkout());
    }

    @ParameterizedTest
    @EnumSource
    void namesStay(Release release) throws IOException {
        assertThat(names(release.sources()))
                .contains("script demo")
                .filteredOn(name -> !current.contains(name) && !name.equals(IGNORED_FLAG))
                .as("names of %s that are missing", release)
                .isEmpty();
    }

    @Test
    void everyKindOfNameIsFound() {
        assertThat(current)
                .contains(
                        "script benchmarks/run",
                        "flag demo --web",
                        "flag Demo.java --json",
                        "flag Maven -Dquick",
                        "property REACTIVELOCK_REDIS",
                        "meter reactive.lock.hold",
                        "route locks");
    }

    private static Set<String> names(Path root) throws IOException {
        Set<String> names = new TreeSet<>();
        find(MAVEN_FLAG, Files.readString(root.resolve("pom.xml"))).forEach(flag -> names.add("flag Maven -D" + flag));
        for (Path file : files(root)) {
            String path = root.relativize(file).toString().replace('\\', '/');
            String name = file.getFileName().toString();
            if (name.endsWith(".java")) {
                names.addAll(inJava(RENAMED_COMMANDS.getOrDefault(name, name), Files.readString(file)));
            } else if (!name.contains(".") && Files.isExecutable(file)) {
                names.add("script " + path);
                find(SHELL_FLAG, Files.readString(file)).forEach(flag -> names.add("flag " + path + " " + flag));
            }
        }
        return names;
    }

    private static List<String> inJava(String file, String code) {
        List<String> names = new ArrayList<>();
        IN_JAVA.forEach((kind, pattern) -> find(pattern, code).forEach(name -> names.add(kind + " " + name)));
        find(OPTION, code)
                .flatMap(option -> find(FLAG, option))
                .forEach(flag -> names.add("flag " + file + " " + flag));
        return names;
    }

    private static Stream<String> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }

    private static List<Path> files(Path folder) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> entries = Files.list(folder)) {
            for (Path entry : entries.toList()) {
                if (!Files.isDirectory(entry)) {
                    files.add(entry);
                } else if (!NOT_READ.contains(entry.getFileName().toString()) && !entry.endsWith("src/test")) {
                    files.addAll(files(entry));
                }
            }
        }
        return files;
    }
}
