package io.reactivelock.conformance;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the manual's table of guarantees equal to the suite. */
class GuaranteesPageTest {
    private static final Path PAGE = Path.of("../../../docs/guarantees.md");
    private static final List<String> COLUMNS =
            Stream.of(EntryPoint.values()).map(EntryPoint::column).distinct().toList();

    @Test
    void tableShowsEachGuaranteeAndDifference() throws IOException {
        String header = row("Guarantee", COLUMNS.stream()) + "|---".repeat(COLUMNS.size() + 1) + "|\n";
        String rows = Stream.of(Guarantee.values())
                .map(guarantee -> row(guarantee.text(), COLUMNS.stream().map(column -> cell(guarantee, column))))
                .collect(joining());

        assertThat(Files.readString(PAGE)).contains("\n\n" + header + rows + "\n");
    }

    @Test
    void eachDifferenceHasItsNote() throws IOException {
        Stream<String> notes = Pattern.compile("(?m)^(\\d+\\.) \\*\\*(.+?)\\.\\*\\* ")
                .matcher(Files.readString(PAGE))
                .results()
                .map(note -> note.group(1) + " " + note.group(2));

        assertThat(notes)
                .containsExactlyElementsOf(Stream.of(Difference.values())
                        .map(difference -> number(difference) + ". " + difference.title())
                        .toList());
    }

    @Test
    void scenariosUseEachGuaranteeAndDifference() throws IOException {
        StringBuilder sources = new StringBuilder();
        try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                sources.append(Files.readString(file));
            }
        }

        assertThat(Guarantee.values())
                .allMatch(guarantee -> sources.indexOf("@Scenario(Guarantee." + guarantee + ")") >= 0);
        assertThat(Difference.values()).allMatch(difference -> sources.indexOf("Difference." + difference + ")") >= 0);
    }

    private static String row(String title, Stream<String> cells) {
        return cells.collect(joining(" | ", "| " + title + " | ", " |\n"));
    }

    private static String cell(Guarantee guarantee, String column) {
        List<EntryPoint> forms = Stream.of(EntryPoint.values())
                .filter(form -> form.column().equals(column))
                .toList();
        String notes = Stream.of(Difference.values())
                .filter(difference -> difference.guarantee() == guarantee)
                .filter(difference -> forms.stream().anyMatch(difference.entryPoints()::contains))
                .map(GuaranteesPageTest::number)
                .collect(joining(", "));
        return !notes.isEmpty() ? notes : forms.stream().allMatch(guarantee::appliesTo) ? "✓" : "–";
    }

    private static String number(Difference difference) {
        return String.valueOf(List.of(Difference.values()).indexOf(difference) + 1);
    }
}
