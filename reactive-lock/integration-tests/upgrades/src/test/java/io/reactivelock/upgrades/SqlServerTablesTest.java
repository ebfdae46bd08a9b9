package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares source text only, because the build has no SQL Server. {@code createSchema()} leaves an existing table as it
 * is, so a changed definition needs an upgrade, and a test of that upgrade on a server.
 */
@DisplayName("The table definitions for SQL Server")
class SqlServerTablesTest {
    private static final Pattern TABLE = Pattern.compile("(CREATE TABLE .*?)\"\"\"", Pattern.DOTALL);

    @ParameterizedTest(name = "{0}")
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "F91FA14")
    @DisplayName("equal the definitions of a release")
    void areUnchanged(Release release) throws IOException {
        for (String module : List.of("reactive-lock/backends/sqlserver", "fencing-guard/sqlserver")) {
            List<String> released = definitions(release.sources().resolve(module));

            assertThat(released).isNotEmpty();
            assertThat(definitions(Release.checkout().resolve(module))).containsAll(released);
        }
    }

    private static List<String> definitions(Path module) throws IOException {
        List<String> definitions = new ArrayList<>();
        try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                TABLE.matcher(Files.readString(file))
                        .results()
                        .forEach(table -> definitions.add(table.group(1).replaceAll("\\s+", " ")));
            }
        }
        return definitions;
    }
}
