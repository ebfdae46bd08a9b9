package io.reactivelock.mutations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares the rules of {@code docs/spec.md} with the rules that tests, seeded bugs and the README name. */
class SpecCoverageTest {
    static final Path README = Path.of("benchmarks/mutations/README.md");

    private static final Pattern RULE = Pattern.compile("(?m)^- \\*\\*([A-Z]\\d+)\\*\\*");
    private static final Pattern REASON = Pattern.compile("(?m)^\\| ([A-Z]\\d+) \\| ");
    private static final Pattern ID = Pattern.compile("\\b([A-Z]\\d+)\\b");

    /** A citation stands in a display name or a comment. Elsewhere, "T1" can be a type parameter or test data. */
    private static final Pattern DISPLAY_NAME_OR_COMMENT =
            Pattern.compile("(?m)(@DisplayName\\(\\s*\".*|// .*|/?\\* .*)");

    @Test
    void eachRuleHasATestASeededBugOrAReason() throws IOException {
        Set<String> uncovered = rules();
        assertThat(uncovered).contains("A1", "H16", "T8");

        uncovered.removeAll(citedByTests());
        uncovered.removeAll(brokenBySeededBugs());
        uncovered.removeAll(excused());

        assertThat(uncovered)
                .as("rules that need a test which cites them, a seeded bug, or a reason in the README")
                .isEmpty();
    }

    @Test
    void seededBugsAndReasonsNameExistingRules() throws IOException {
        assertThat(rules()).containsAll(brokenBySeededBugs()).containsAll(excused());
    }

    @Test
    void onlyDisplayNamesAndCommentsCiteARule() {
        String source = """
                @DisplayName("A1, A10: a grant ends")
                <T1> void ends() { // B2
                    acquire("C3");
                """;

        assertThat(citedIn(source)).containsExactly("A1", "A10", "B2");
    }

    static Set<String> rules() throws IOException {
        return find(RULE, read(Path.of("docs/spec.md")));
    }

    static Set<String> excused() throws IOException {
        return find(REASON, read(README));
    }

    private static Set<String> brokenBySeededBugs() throws IOException {
        return SeededBug.all(SourceFiles.root()).stream()
                .flatMap(bug -> bug.rules().stream())
                .collect(Collectors.toSet());
    }

    private static Set<String> citedByTests() throws IOException {
        Set<String> cited = new TreeSet<>();
        for (Path file : SourceFiles.below(SourceFiles.root(), "Test.java", "Contract.java", "Test.kt")) {
            if (!file.startsWith("benchmarks/mutations")) {
                cited.addAll(citedIn(read(file)));
            }
        }
        return cited;
    }

    static Set<String> citedIn(String source) {
        return find(ID, String.join("\n", find(DISPLAY_NAME_OR_COMMENT, source)));
    }

    static Set<String> find(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static String read(Path file) throws IOException {
        return Files.readString(SourceFiles.root().resolve(file));
    }
}
