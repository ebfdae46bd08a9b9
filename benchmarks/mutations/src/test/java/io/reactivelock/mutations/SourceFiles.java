package io.reactivelock.mutations;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** All Java files of the repository. */
final class SourceFiles {
    static final String SUFFIX = ".java";

    /** The last two folders have example programs, each of which is compiled alone. */
    private static final Set<String> NOT_WALKED = Set.of("target", ".git", "programs", "preambles");

    private SourceFiles() {}

    /** {@return the folder of the whole repository} */
    static Path root() throws IOException {
        return Path.of("../..").toRealPath();
    }

    /** {@return the paths of the Java files, relative to the root} */
    static List<Path> below(Path root) throws IOException {
        List<Path> sources = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                return NOT_WALKED.contains(String.valueOf(folder.getFileName()))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (file.toString().endsWith(SUFFIX)) {
                    sources.add(root.relativize(file));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return sources;
    }
}
