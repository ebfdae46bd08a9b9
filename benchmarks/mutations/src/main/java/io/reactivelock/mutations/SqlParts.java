package io.reactivelock.mutations;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Concatenates the parts of a guard's SQL script as the Maven build does, so that a bug in a part reaches the tests. */
final class SqlParts {
    private static final Pattern PART = Pattern.compile("(fencing-guard/(\\w+)[^/]*/src/main/)sql/[^/]+");

    private SqlParts() {}

    /** Takes the contents of patched files by path, and replaces each patched part with its whole script. */
    static Map<String, String> assemble(Path root, Map<String, String> patched) throws IOException {
        Map<String, String> files = new LinkedHashMap<>(patched);
        for (String path : patched.keySet()) {
            Matcher part = PART.matcher(path);
            if (part.matches()) {
                files.remove(path);
                files.put(
                        part.group(1) + "resources/io/reactivelock/fencing/" + part.group(2) + "/fencing_guard.sql",
                        concatenate(root, part.group(1) + "sql/", patched));
            }
        }
        return files;
    }

    private static String concatenate(Path root, String folder, Map<String, String> patched) throws IOException {
        StringBuilder script = new StringBuilder();
        try (Stream<Path> files = Files.list(root.resolve(folder))) {
            for (Path part : files.filter(file -> file.toString().endsWith(".sql"))
                    .sorted()
                    .toList()) {
                script.append(patched.getOrDefault(folder + part.getFileName(), Files.readString(part)));
            }
        }
        return script.toString();
    }
}
