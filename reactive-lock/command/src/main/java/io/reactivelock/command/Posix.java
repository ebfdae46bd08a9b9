package io.reactivelock.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** The facts about this machine and process that Java has no API for. */
final class Posix {
    static final String SHELL = "/bin/sh";

    private static final Path STATUS = Path.of("/proc/self/stat");

    private Posix() {}

    static boolean hasShell() {
        return Files.isExecutable(Path.of(SHELL));
    }

    /** Returns the search path of the watchdog's tools. The job's own path comes last, because it can be anything. */
    static String toolPath() {
        return "/usr/bin:/bin:" + Objects.requireNonNullElse(System.getenv("PATH"), "/usr/local/bin");
    }

    /** Returns the words that run a command in a new session, or none if this machine lacks {@code setsid}. */
    static List<String> newSession() {
        return Arrays.stream(toolPath().split(":", -1))
                .filter(folder -> folder.startsWith("/"))
                .map(folder -> Path.of(folder, "setsid"))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .limit(1)
                .toList();
    }

    /** Returns whether this process has a controlling terminal. Only such a process can open {@code /dev/tty}. */
    static boolean hasTerminal() {
        try {
            new FileInputStream("/dev/tty").close();
            return true;
        } catch (IOException none) {
            return false;
        }
    }

    /** Returns whether Ctrl-C reaches this process's group. Without {@code /proc}, any terminal counts. */
    static boolean isInForeground() {
        try {
            String status = Files.readString(STATUS, ISO_8859_1);
            String[] fields = status.substring(status.lastIndexOf(')') + 2).split(" ", -1);
            return fields[2].equals(fields[5]);
        } catch (IOException withoutProc) {
            return hasTerminal();
        }
    }
}
