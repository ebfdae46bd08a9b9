package io.reactivelock.pages;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the messages that pages quote in the sources of the product. A quote has " … " for a variable part. */
final class Messages {
    private static final Pattern QUOTE = Pattern.compile("\"([^\"]+)\"");
    private static final String VARIABLE_PART = " … ";
    private static final Pattern SEAM_OF_LITERALS = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern COMMENT = Pattern.compile("\\s*(/?\\*|//|--)");
    private static final Pattern PRODUCT = Pattern.compile(
            "(?!benchmarks/|.*/(integration-tests|example|testkit|test-servers)/).*/src/main/.*\\.(java|kt|sql)");

    private final List<String> codes;

    Messages(List<String> sources) {
        this.codes = sources.stream().map(Messages::code).toList();
    }

    static Messages ofTheProduct() throws IOException {
        return new Messages(Pages.filesWithInternals().stream()
                .filter(Messages::isOfTheProduct)
                .map(Pages::read)
                .toList());
    }

    static Stream<String> quotes(String text) {
        return QUOTE.matcher(text).results().map(quote -> quote.group(1));
    }

    boolean has(String quote) {
        List<String> parts = List.of(quote.split(VARIABLE_PART, -1));
        return codes.stream().anyMatch(code -> parts.stream().allMatch(code::contains));
    }

    private static boolean isOfTheProduct(Path file) {
        String path = Pages.ROOT.relativize(file).toString().replace('\\', '/');
        return PRODUCT.matcher(path).matches();
    }

    private static String code(String source) {
        String code = source.lines()
                .filter(line -> !COMMENT.matcher(line).lookingAt())
                .collect(joining("\n"));
        return SEAM_OF_LITERALS.matcher(code).replaceAll("");
    }
}
