package io.reactivelock.spring.internal.pools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The fence on a pool can be read by itself: the rest of the module uses it, and never the other way round. */
class PoolsPackageTest {
    private static final Path MODULE = Path.of("src/main/java/io/reactivelock/spring");

    /** A name in quotes is that of a logger or a bean. */
    private static final Pattern OTHER_PACKAGE =
            Pattern.compile("(?<!\")io\\.reactivelock\\.spring\\.(?!internal\\.pools\\b)");

    @Test
    void usesNoOtherPackageOfTheModule() throws IOException {
        assertThat(usesOfOtherPackages("internal/pools")).isEmpty();
    }

    @Test
    void findsTheUseOfAnotherPackage() throws IOException { // the control
        assertThat(usesOfOtherPackages("client")).contains("import io.reactivelock.spring.internal.LockUse;");
    }

    private static List<String> usesOfOtherPackages(String folder) throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.list(MODULE.resolve(folder))) {
            for (Path file : files.toList()) {
                lines.addAll(Files.readAllLines(file));
            }
        }
        assertThat(lines).isNotEmpty();
        return lines.stream().filter(OTHER_PACKAGE.asPredicate()).toList();
    }
}
