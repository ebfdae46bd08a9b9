package io.reactivelock.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the list of {@link ManualCommand} complete. A command that succeeds may still do nothing. */
class ManualCommandsTest {
    private static final Path TESTS = Path.of("src/test/java/io/reactivelock/command");

    /** The tables and rows of an example are no commands. */
    private static final Pattern COMMAND =
            Pattern.compile("(?m)\\brlock\\b|^ *(GRANT|REVOKE|CALL|SELECT|UPDATE|DELETE|SET"
                    + "|ALTER|DROP|CREATE (FUNCTION|PROCEDURE)|ACL|psql|mysql|redis-cli|etcdctl|kubectl|aws|docker) ");

    @Test
    void listsEachCommandOfTheManual() throws IOException {
        List<String> listed =
                Stream.of(ManualCommand.values()).map(ManualCommand::text).toList();

        try (Stream<Path> files = Files.walk(ManualCommand.PAGES)) {
            assertThat(files.filter(file -> file.toString().endsWith(".md"))
                            .flatMap(page -> ManualCommand.code(page).stream())
                            .filter(COMMAND.asPredicate()))
                    .containsExactlyInAnyOrderElementsOf(listed);
        }
    }

    @Test
    void eachCommandHasATestOrAnExcuse() throws IOException {
        String tests = Files.readString(TESTS.resolve("PostgresManualTest.java"))
                + Files.readString(TESTS.resolve("MySqlManualTest.java"))
                + Files.readString(TESTS.resolve("RlockManualTest.java"));

        assertThat(ManualCommand.values())
                .allSatisfy(command -> assertThat(Pattern.compile("\\b" + command + "\\b")
                                .matcher(tests)
                                .find())
                        .as("whether a test runs %s", command)
                        .isEqualTo(command.excuse == null));
    }
}
