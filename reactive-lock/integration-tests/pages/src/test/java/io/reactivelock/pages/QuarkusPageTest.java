package io.reactivelock.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the page with the applications that {@code .ci/quarkus} tests. */
@DisplayName("The page about Quarkus")
class QuarkusPageTest {
    private static final String PAGE = "docs/quarkus.md";
    private static final Path APPLICATIONS = Pages.ROOT.resolve("reactive-lock/quarkus/tests");

    @ParameterizedTest
    @CsvSource({"orm, Hibernate ORM", "reactive, Hibernate Reactive"})
    @DisplayName("shows the code, all settings and the dependency of the application that is tested")
    void showsTheApplication(String application, String heading) throws IOException {
        List<Snippet> snippets =
                Stream.of("Set up", heading).flatMap(QuarkusPageTest::section).toList();
        Path folder = APPLICATIONS.resolve(application);

        assertThat(code(snippets, "xml"))
                .singleElement()
                .satisfies(dependency ->
                        assertThat(bare(Pages.read(folder.resolve("pom.xml")))).contains(dependency));
        assertThat(String.join("", code(snippets, "properties")))
                .isEqualTo(bare(Pages.read(folder.resolve("src/main/resources/application.properties"))));
        try (Stream<Path> files = Files.list(folder.resolve("src/main/java/shop"))) {
            assertThat(code(snippets, "java"))
                    .hasSize(2)
                    .isSubsetOf(files.map(file -> bare(Pages.read(file).replace("package shop;", "")))
                            .toList());
        }
    }

    private static Stream<Snippet> section(String heading) {
        List<String> lines = Pages.read(Pages.ROOT.resolve(PAGE))
                .lines()
                .dropWhile(line -> !line.equals("## " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .toList();
        return Pages.ofMarkdown(PAGE, lines).stream();
    }

    private static List<String> code(List<Snippet> snippets, String language) {
        return snippets.stream()
                .filter(snippet -> snippet.language().equals(language))
                .map(snippet -> bare(snippet.code()))
                .toList();
    }

    /** Removes comments and white space. */
    private static String bare(String xml) {
        return xml.replaceAll("(?s)<!--.*?-->", "").replaceAll("\\s", "");
    }
}
