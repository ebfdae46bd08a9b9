package io.reactivelock.conformance;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keeps the manual's page of guarantees equal to the suite and its drivers. */
class GuaranteesPageTest {
    private static final Path ROOT = Path.of("../../..");
    private static final Path PAGE = ROOT.resolve("docs/guarantees.md");
    private static final List<String> DRIVER_FOLDERS = List.of(
            "fencing-guard/tests",
            "vertx-adapter/tests",
            "reactive-lock/spring-boot/tests",
            "reactive-lock/quarkus/tests/reactive",
            "reactive-lock/quarkus/tests/orm",
            "reactive-lock/quarkus/tests/processes");

    /** An entry point in the list of an {@code @EnumSource}, or one that a test returns or passes to its superclass. */
    private static final Pattern DRIVEN =
            Pattern.compile("(?:(?<=names = \\{\")|\\G\", \"|(?:return|,) EntryPoint\\.)([A-Z_]+)");

    private static final List<String> COLUMNS =
            Stream.of(EntryPoint.values()).map(EntryPoint::column).distinct().toList();
    private static final List<String> EVERY_ENTRY_POINT = Collections.nCopies(COLUMNS.size(), "✓");
    private static final List<String> SPRING_AND_QUARKUS = COLUMNS.stream()
            .map(column -> column.matches("(Spring|Quarkus) .*") ? "✓" : "–")
            .toList();

    @Test
    void listsShowTheGuaranteesWithoutDifferences() throws IOException {
        assertThat(Files.readString(PAGE))
                .contains("## Every entry point\n\n" + list(EVERY_ENTRY_POINT) + "\n")
                .contains("## Spring and Quarkus\n\n" + list(SPRING_AND_QUARKUS) + "\n");
    }

    @Test
    void tableShowsTheOtherGuarantees() throws IOException {
        String header = row("Guarantee", COLUMNS.stream()) + "|---".repeat(COLUMNS.size() + 1) + "|\n";
        String rows = Stream.of(Guarantee.values())
                .filter(guarantee ->
                        !List.of(EVERY_ENTRY_POINT, SPRING_AND_QUARKUS).contains(cells(guarantee)))
                .map(guarantee -> row(guarantee.text(), cells(guarantee).stream()))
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

    @ParameterizedTest
    @CsvSource({
        "WRITES, ConformanceTest.java, extends (Write|Guard)Contract",
        "JOINING, ConformanceTest.java, implements .*JoiningScenarios",
        "ENTITIES, ConformanceTest.java, implements EntityScenarios",
        "FRAMEWORK, FrameworkTest.java, extends (FrameworkContract|SpringFramework)"
    })
    void eachEntryPointHasADriverForItsContracts(Contract contract, String suffix, String declaration)
            throws IOException {
        Set<String> driven = new HashSet<>();
        for (Path file : drivers(suffix)) {
            String source = Files.readString(file);
            if (Pattern.compile(declaration).matcher(source).find()) {
                DRIVEN.matcher(source).results().forEach(name -> driven.add(name.group(1)));
            }
        }

        assertThat(driven)
                .containsExactlyInAnyOrderElementsOf(Stream.of(EntryPoint.values())
                        .filter(entryPoint -> entryPoint.runs(contract))
                        .map(EntryPoint::name)
                        .toList());
    }

    private static List<Path> drivers(String suffix) throws IOException {
        List<Path> drivers = new ArrayList<>();
        for (String folder : DRIVER_FOLDERS) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(folder).resolve("src/test/java"))) {
                drivers.addAll(
                        files.filter(file -> file.toString().endsWith(suffix)).toList());
            }
        }
        return drivers;
    }

    private static String list(List<String> cells) {
        return Stream.of(Guarantee.values())
                .filter(guarantee -> cells(guarantee).equals(cells))
                .map(guarantee -> "- " + guarantee.text() + ".\n")
                .collect(joining());
    }

    private static List<String> cells(Guarantee guarantee) {
        return COLUMNS.stream().map(column -> cell(guarantee, column)).toList();
    }

    private static String row(String title, Stream<String> cells) {
        return cells.collect(joining(" | ", "| " + title + " | ", " |\n"));
    }

    private static String cell(Guarantee guarantee, String column) {
        List<EntryPoint> forms = Stream.of(EntryPoint.values())
                .filter(form -> form.column().equals(column))
                .toList();
        String notes = Stream.of(Difference.values())
                .filter(difference -> difference.guarantees().contains(guarantee))
                .filter(difference -> forms.stream().anyMatch(difference.entryPoints()::contains))
                .map(GuaranteesPageTest::number)
                .collect(joining(", "));
        return !notes.isEmpty() ? notes : forms.stream().anyMatch(guarantee::appliesTo) ? "✓" : "–";
    }

    private static String number(Difference difference) {
        return String.valueOf(List.of(Difference.values()).indexOf(difference) + 1);
    }
}
