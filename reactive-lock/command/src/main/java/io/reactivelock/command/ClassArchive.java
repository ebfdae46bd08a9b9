package io.reactivelock.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;

/**
 * Builds the class archive that shortens later starts. While the launcher finds no archive, it lets the JVM list the
 * classes that it loads. The archive appears by an atomic rename, so concurrent calls see a whole one or none.
 */
final class ClassArchive {
    private static final Duration KEPT = Duration.ofDays(90);

    private ClassArchive() {}

    /** Runs after the command, when no lock is held. */
    static void buildIfAsked(int exitCode, Terminal terminal) {
        String archive = System.getProperty("rlock.archive");
        String classes = System.getProperty("rlock.classes");
        if (archive == null || classes == null) {
            return;
        }
        Path list = Path.of(classes);
        try {
            try {
                if (exitCode == ExitCode.OK && hasUsedStore(list)) {
                    build(list, Path.of(archive));
                }
            } finally {
                Files.deleteIfExists(list);
            }
        } catch (IOException e) {
            terminal.say("the class archive was not built; set RLOCK_CACHE to another folder, or to off: " + e);
        }
    }

    /** The classes of {@code --help} would make a useless archive. */
    private static boolean hasUsedStore(Path list) throws IOException {
        return Files.exists(list)
                && Files.readString(list, ISO_8859_1).contains("io/reactivelock/command/store/OpenStore");
    }

    private static void build(Path list, Path archive) throws IOException {
        if (Files.exists(archive)) {
            return;
        }
        deleteOldFiles(list);
        Path draft = Path.of(list + ".draft");
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xshare:dump",
                "-XX:+UseSerialGC",
                "-XX:SharedClassListFile=" + list,
                "-XX:SharedArchiveFile=" + draft,
                "-cp",
                System.getProperty("java.class.path"));
        Process dump = new ProcessBuilder(command)
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start();
        if (dump.onExit().join().exitValue() != 0) {
            // An empty archive tells the launcher that this JVM cannot build one.
            Files.deleteIfExists(draft);
            Files.createFile(draft);
        }
        Files.move(draft, archive, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Deletes archives of earlier builds, and lists of killed runs. An archive that is still in use is built again. */
    private static void deleteOldFiles(Path list) throws IOException {
        FileTime oldest =
                FileTime.from(Files.getLastModifiedTime(list).toInstant().minus(KEPT));
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(list.resolveSibling("."), "rlock-*.{jsa,classes,draft}")) {
            for (Path file : files) {
                // Unlike Files, this gives 0 for a file that a concurrent call has just removed.
                if (file.toFile().lastModified() < oldest.toMillis()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
