package io.reactivelock.mutations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks the timeouts of tests. On a busy machine, even a short step can take a minute. */
@DisplayName("The tests' patience")
class PatienceTest {
    private static final Pattern IN_TESTS = Pattern.compile("src/test|reactive-lock/(testkit|test-servers)");

    private static final Pattern SHORT = Pattern.compile(
            "(Duration PATIENCE = |\\.(block|blockFirst|blockLast|blockOptional|verify|atMost)\\()Duration\\.of(Seconds|Millis)\\(.*");

    @Test
    @DisplayName("is counted in minutes")
    void testsWaitForMinutes() throws IOException {
        Path root = SourceFiles.root();
        List<String> hasty = new ArrayList<>();
        for (Path source : SourceFiles.below(root)) {
            if (IN_TESTS.matcher(source.toString()).find()) {
                hasty(Files.readString(root.resolve(source))).forEach(wait -> hasty.add(source + ": " + wait));
            }
        }

        assertThat(hasty).isEmpty();
    }

    @Test
    @DisplayName("control: a timeout in seconds is detected")
    void detectsATimeoutInSeconds() {
        String wait = ".verify(" + "Duration.ofSeconds(20));";

        assertThat(hasty("step" + wait + "\nflux.blockLast(Duration.ofMinutes(2));"))
                .containsExactly(wait);
    }

    private static List<String> hasty(String source) {
        return SHORT.matcher(source).results().map(MatchResult::group).toList();
    }
}
