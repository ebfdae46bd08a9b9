package io.reactivelock.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.reactivelock.releases.ChildProcess;
import io.reactivelock.releases.JavaProgram;
import io.reactivelock.releases.Release;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles each program in {@code src/test/programs} against its release and against the checkout, then runs the
 * classes of the first compilation on the checkout's jars.
 *
 * <p>A line {@code // include README.md:7} stands for the example that begins there in the release. Only the addresses
 * of its servers are replaced. A line {@code // prints TEXT} names output that must appear.
 */
class ReleasedProgramsTest {
    private static final Path PROGRAMS = Path.of("src/test/programs");
    private static final Pattern INCLUDE = Pattern.compile(" *// include (\\S+):(\\d+)");
    private static final Pattern PRINTS = Pattern.compile("// prints (.+)");
    private static final Pattern MAIN_CLASS = Pattern.compile("(?m)^public (?:final )?class (\\w+)");

    static List<Arguments> newestPrograms() throws IOException {
        return programs(EnumSet.of(Release.newest()));
    }

    static List<Arguments> olderPrograms() throws IOException {
        return programs(EnumSet.complementOf(EnumSet.of(Release.newest())));
    }

    private static List<Arguments> programs(Set<Release> releases) throws IOException {
        List<Arguments> programs = new ArrayList<>();
        for (Release release : releases) {
            try (Stream<Path> files = Files.list(PROGRAMS.resolve(release.toString()))) {
                files.sorted().forEach(file -> programs.add(arguments(release, file)));
            }
        }
        return programs;
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("newestPrograms")
    void runsAProgramOfTheNewestRelease(Release release, Path file, @TempDir Path folder) throws IOException {
        assertCompilesAndRuns(release, file, folder);
    }

    @Tag("nightly")
    @ParameterizedTest(name = "{1}")
    @MethodSource("olderPrograms")
    void runsAProgramOfAnOlderRelease(Release release, Path file, @TempDir Path folder) throws IOException {
        assertCompilesAndRuns(release, file, folder);
    }

    private static void assertCompilesAndRuns(Release release, Path file, Path folder) throws IOException {
        try (RedisServer redis = RedisServer.start();
                PostgresServer postgres = PostgresServer.start()) {
            // Spring would search the whole class path for the repositories of an unnamed package
            String code = "package shop; "
                    + withExamples(release, file)
                            .replaceAll("redis://localhost(:6379)?", redis.uri())
                            .replace(
                                    "postgresql://postgres:secret@localhost/postgres",
                                    postgres.r2dbcUrl().replace("r2dbc:", ""));
            String main =
                    MAIN_CLASS.matcher(code).results().findFirst().orElseThrow().group(1);
            List<Path> sources = List.of(Files.writeString(folder.resolve(main + ".java"), code));

            JavaProgram old = JavaProgram.compile(sources, CurrentJars.replacedBy(release), folder.resolve("old"));
            JavaProgram.compile(sources, JavaProgram.currentClassPath(), folder.resolve("new"));
            String output = ChildProcess.run(old.command(JavaProgram.currentClassPath(), "shop." + main));

            assertThat(PRINTS.matcher(code).results().map(match -> match.group(1)))
                    .isNotEmpty()
                    .allSatisfy(line -> assertThat(output.lines()).contains(line));
        }
    }

    private static String withExamples(Release release, Path file) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            Matcher include = INCLUDE.matcher(line);
            if (include.matches()) {
                List<String> page = Files.readAllLines(release.sources().resolve(include.group(1)));
                List<String> rest = page.subList(Integer.parseInt(include.group(2)) - 2, page.size());
                assertThat(rest.get(0)).as(line).isEqualTo("```java");
                lines.addAll(rest.subList(1, rest.indexOf("```")));
            } else {
                lines.add(line);
            }
        }
        return String.join("\n", lines);
    }
}
