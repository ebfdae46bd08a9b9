package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A row of docs/supported.md must lose its status when its test or its message goes. */
class SupportedTest {
    private static final Pattern TABLE =
            Pattern.compile("(?m)^\\| surrounding \\| status \\|.*\\R.*\\R((?:\\|.*\\R)+)");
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
    void eachRowHasItsProof() {
        List<String> rows = TABLE.matcher(Pages.read(Pages.ROOT.resolve("docs/supported.md")))
                .results()
                .flatMap(table -> table.group(1).lines())
                .toList();

        assertThat(rows).hasSizeGreaterThan(50);
        assertThat(rows.stream().flatMap(row -> problems(row).stream())).isEmpty();
    }

    @Test
    void findsARowWithoutItsProof() {
        assertThat(List.of(
                        "| a | works | | `TablesTest` |",
                        "| a | tested | | |",
                        "| a | tested | | \"the client is closed\" |",
                        "| a | tested | | `NoSuchTest` |",
                        "| a | tested | | `TablesTest.noSuchMethod` |",
                        "| a | refused | | |",
                        "| a | warned | | \"no source has this message\" |",
                        "| a | untried | | `TablesTest` |"))
                .allSatisfy(row -> assertThat(problems(row)).as(row).hasSize(1));
    }

    private static List<String> problems(String row) {
        String[] cells = row.split("\\|", -1);
        String surrounding = cells[1].strip();
        String status = cells[2].strip();
        String proof = cells[4].strip();
        List<String> named =
                TEST.matcher(proof).results().map(test -> test.group(1)).toList();
        List<String> quotes = Messages.quotes(proof).toList();
        boolean fits = switch (status) {
            case "tested" -> !named.isEmpty();
            case "refused", "warned" -> !named.isEmpty() || !quotes.isEmpty();
            case "untried" -> proof.isEmpty();
            default -> false;
        };

        List<String> problems = new ArrayList<>();
        if (!fits) {
            problems.add(surrounding + ": the status " + status + " is unknown, or does not fit the proof");
        }
        named.stream()
                .filter(test -> !exists(test))
                .forEach(test -> problems.add(surrounding + ": the test " + test + " is missing or disabled"));
        quotes.stream()
                .filter(quote -> !messages.has(quote))
                .forEach(quote -> problems.add(surrounding + ": no source has the message " + quote));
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
