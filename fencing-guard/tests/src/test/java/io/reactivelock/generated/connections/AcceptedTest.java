package io.reactivelock.generated.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AcceptedTest {
    private static final Path PAGE = Path.of("../../docs/internals/fenced-connections.md");

    @Test
    void theManualPrintsEachDifferenceWithItsReason() throws IOException {
        List<String> table = Files.readAllLines(PAGE).stream()
                .dropWhile(line -> !line.equals("| Difference | Reason |"))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .toList();

        assertThat(table)
                .containsExactlyElementsOf(Stream.of(Accepted.values())
                        .map(each -> "| " + each.difference + " | " + each.reason + " |")
                        .toList());
    }
}
