package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tries the examples of the released pages and Javadoc, unchanged, on today's library. */
@Tag("nightly")
@Timeout(value = 1, unit = TimeUnit.HOURS) // the compilers need more than ten minutes on a busy machine
class ReleasedSnippetsTest {
    private static final List<Snippet> RELEASED = new ArrayList<>();

    @BeforeAll
    static void read() throws IOException {
        for (Release release : Release.values()) {
            RELEASED.addAll(Pages.snippets(release));
        }
        for (String place : Files.readAllLines(Path.of("src/test/resources/left-out-of-f91fa14.txt"))) {
            if (!place.startsWith("#")) {
                assertThat(RELEASED.removeIf(it ->
                                it.page().startsWith("f91fa14/") && it.place().endsWith("/" + place)))
                        .as(place)
                        .isTrue();
            }
        }
    }

    @Test
    void javaCompiles() {
        assertThat(JavaSnippets.errors(in("java"))).isEmpty();
    }

    @Test
    void kotlinCompiles(@TempDir Path folder) throws IOException {
        assertThat(KotlinSnippets.problems(in("kotlin"), folder)).allMatch(it -> it.contains(": warning: "));
    }

    @Test
    void sqlRuns() {
        assertThat(SqlSnippets.problems(in("sql"), PostgresServer.shared())).isEmpty();
    }

    @Test
    void settingsAreKnown() throws IOException {
        assertThat(SettingSnippets.problems(in("properties", "yaml"))).isEmpty();
    }

    private static List<Snippet> in(String... languages) {
        List<Snippet> snippets = RELEASED.stream()
                .filter(it -> Set.of(languages).contains(it.language()))
                .toList();
        assertThat(snippets).isNotEmpty();
        return snippets;
    }
}
