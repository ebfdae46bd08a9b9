package io.reactivelock.pages;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A row of docs/supported.md must lose its status when its test or its message goes. */
class SupportedTest {
    private static final Path EVIDENCE = Path.of("src/test/resources/compatibility-evidence.txt");
    private static final Pattern TABLE = Pattern.compile("(?m)^\\| Setup \\| Status \\|.*\\R.*\\R((?:\\|.*\\R)+)");
    private static final Pattern TEST = Pattern.compile("`([^`]+)`");
    private static final Pattern DISABLED = Pattern.compile("@Disabled\\b");

    private static List<Path> tests;
    private static Messages messages;

    @BeforeAll
    static void read() throws IOException {
        tests = Pages.tests();
        messages = Messages.ofTheProduct();
    }

    @Test
    void eachRowHasItsEvidence() {
        Map<String, String> statuses = firstTwoCells(TABLE.matcher(Pages.read(Pages.ROOT.resolve("docs/supported.md")))
                .results()
                .flatMap(table -> table.group(1).lines())
                .map(row -> row.substring(1)));
        Map<String, String> evidence =
                firstTwoCells(Pages.read(EVIDENCE).lines().filter(line -> !line.startsWith("#")));

        assertThat(statuses.keySet()).isNotEmpty().containsAll(evidence.keySet());
        assertThat(statuses)
                .allSatisfy((setup, status) -> assertThat(problems(status, evidence.getOrDefault(setup, "")))
                        .as("%s in %s", setup, EVIDENCE)
                        .isEmpty());
    }

    @Test
    void findsMissingEvidence() {
        assertThat(problems("works", "`TablesTest`")).hasSize(1);
        assertThat(problems("tested", "")).hasSize(1);
        assertThat(problems("tested", "\"the client is closed\"")).hasSize(1);
        assertThat(problems("tested", "`NoSuchTest`")).hasSize(1);
        assertThat(problems("tested", "`TablesTest.noSuchMethod`")).hasSize(1);
        assertThat(problems("rejected", "")).hasSize(1);
        assertThat(problems("warns", "\"no source has this message\"")).hasSize(1);
        assertThat(problems("untested", "`TablesTest`")).hasSize(1);
    }

    private static Map<String, String> firstTwoCells(Stream<String> rows) {
        return rows.map(row -> row.split("\\|", -1))
                .collect(toMap(cells -> cells[0].strip(), cells -> cells[1].strip()));
    }

    private static List<String> problems(String status, String evidence) {
        List<String> named =
                TEST.matcher(evidence).results().map(test -> test.group(1)).toList();
        List<String> quotes = Messages.quotes(evidence).toList();
        boolean fits = switch (status) {
            case "tested" -> !named.isEmpty();
            case "rejected", "warns" -> !named.isEmpty() || !quotes.isEmpty();
            case "untested" -> evidence.isEmpty();
            default -> false;
        };

        List<String> problems = new ArrayList<>();
        if (!fits) {
            problems.add("the status " + status + " is unknown, or does not fit the evidence");
        }
        named.stream()
                .filter(test -> !exists(test))
                .forEach(test -> problems.add("the test " + test + " is missing or disabled"));
        quotes.stream()
                .filter(quote -> !messages.has(quote))
                .forEach(quote -> problems.add("no source has the message " + quote));
        return problems;
    }

    /** A name is that of a class, and can go on with one of its methods, nested classes or constants. */
    private static boolean exists(String name) {
        String[] parts = name.split("\\.", 2);
        Pattern member = Pattern.compile("\\b" + Pattern.quote(parts[parts.length - 1]) + "\\b");
        return tests.stream()
                .filter(file -> file.endsWith(parts[0] + ".java") || file.endsWith(parts[0] + ".kt"))
                .map(Pages::read)
                .anyMatch(source -> member.matcher(source).find()
                        && !DISABLED.matcher(source).find());
    }
}
