package io.reactivelock.releases;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Reads an SQL script from the sources of a release or of the checkout, without building them. */
public final class SqlScript {
    private SqlScript() {}

    /**
     * Returns the script at a path in a module's {@code src/main/resources}. If there is no such file, this method
     * concatenates the module's {@code src/main/sql/*.sql}, as the build does.
     */
    public static String read(Path root, String path) throws IOException {
        if (Files.exists(root.resolve(path))) {
            return Files.readString(root.resolve(path));
        }
        StringBuilder script = new StringBuilder();
        try (Stream<Path> files = Files.list(root.resolve(path.replaceFirst("/resources/.*", "/sql")))) {
            for (Path part : files.filter(file -> file.toString().endsWith(".sql"))
                    .sorted()
                    .toList()) {
                script.append(Files.readString(part));
            }
        }
        return script.toString();
    }
}
