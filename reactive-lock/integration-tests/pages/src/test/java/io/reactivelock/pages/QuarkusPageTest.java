package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Compares the page with the applications that {@code .ci/quarkus} tests. */
@DisplayName("The page about Quarkus")
class QuarkusPageTest {
    private static final String PAGE = "docs/quarkus.md";
    private static final Path APPLICATION = Pages.ROOT.resolve("reactive-lock/integration-tests/quarkus");
    private static final Pattern DEPENDENCY = Pattern.compile("<dependency>.*?</dependency>", Pattern.DOTALL);

    @Test
    @DisplayName("shows the code, the settings and the dependencies of the application that is tested")
    void showsTheApplication() throws IOException {
        List<String> lines = Files.readAllLines(Pages.ROOT.resolve(PAGE));
        List<Snippet> snippets = Pages.ofMarkdown(PAGE, lines.subList(0, lines.indexOf("### Hibernate ORM")));
        String files = bare(files("reactive") + files("orm"));
        String pom = bare(Files.readString(APPLICATION.resolve("pom.xml"))
                + Files.readString(APPLICATION.resolve("reactive/pom.xml")));

        String resolved = Pattern.compile("\\$\\{([^}]+)}").matcher(pom).replaceAll(use -> property(pom, use.group(1)));

        assertThat(snippets).extracting(Snippet::language).contains("java", "properties", "xml");
        for (Snippet snippet : snippets) {
            if (snippet.language().equals("xml")) {
                assertThat(DEPENDENCY.matcher(bare(snippet.code())).results().map(MatchResult::group))
                        .isNotEmpty()
                        .allSatisfy(dependency -> assertThat(resolved).contains(dependency));
            } else if (Set.of("java", "properties").contains(snippet.language())) {
                assertThat(files).as(snippet.place()).contains(bare(snippet.code()));
            }
        }
    }

    private static String files(String application) throws IOException {
        try (Stream<Path> files = Files.walk(APPLICATION.resolve(application + "/src/main"))) {
            return files.filter(Files::isRegularFile).map(Pages::read).collect(Collectors.joining("\n"));
        }
    }

    /** Returns the first definition of a property, or an empty string for one of Maven's own. */
    private static String property(String pom, String name) {
        Matcher definition =
                Pattern.compile("<" + Pattern.quote(name) + ">([^<]*)").matcher(pom);
        return definition.find() ? definition.group(1) : "";
    }

    /** Removes comments and white space. */
    private static String bare(String xml) {
        return xml.replaceAll("(?s)<!--.*?-->", "").replaceAll("\\s", "");
    }
}
