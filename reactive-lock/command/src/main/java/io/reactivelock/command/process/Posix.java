package io.reactivelock.command.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The facts about this machine and process that Java has no API for. */
public final class Posix {
    public static final String SHELL = "/bin/sh";

    // The positions in /proc/PID/stat, after the name.
    private static final int STATE = 0;
    private static final int SESSION = 3;
    private static final int THREADS = 17;

    private Posix() {}

    public static boolean hasShell() {
        return Files.isExecutable(Path.of(SHELL));
    }

    /** Returns the search path of the watchdog's tools. The job's own path comes last, because it can be anything. */
    static String toolPath() {
        return "/usr/bin:/bin:" + Objects.requireNonNullElse(System.getenv("PATH"), "/usr/local/bin");
    }

    /** Returns the words that run a command in a new session, or none if this machine lacks {@code setsid}. */
    public static List<String> newSession() {
        return Arrays.stream(toolPath().split(":", -1))
                .filter(folder -> folder.startsWith("/"))
                .map(folder -> Path.of(folder, "setsid"))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .limit(1)
                .toList();
    }

    /** Returns whether this process has a controlling terminal. Only such a process can open {@code /dev/tty}. */
    public static boolean hasTerminal() {
        try {
            new FileInputStream("/dev/tty").close();
            return true;
        } catch (IOException none) {
            return false;
        }
    }

    static boolean isInSession(long pid, long session) {
        return status(pid)
                .filter(fields -> fields.get(SESSION).equals(Long.toString(session)))
                .isPresent();
    }

    /** Returns whether all threads of a process have ended. {@link ProcessHandle} calls it alive until it is reaped. */
    static boolean isZombie(long pid) {
        return status(pid)
                .filter(fields -> fields.get(STATE).matches("[ZX]") && Long.parseLong(fields.get(THREADS)) <= 1)
                .isPresent();
    }

    static boolean hasVariable(long pid, String start) {
        return read(pid, "environ").filter(all -> all.contains(start)).isPresent();
    }

    private static Optional<List<String>> status(long pid) {
        return read(pid, "stat")
                .map(status -> List.of(
                        status.substring(status.lastIndexOf(')') + 1).strip().split(" ", -1)))
                .filter(fields -> fields.size() > THREADS);
    }

    /** Returns empty if the process is gone or belongs to another user, or if this machine has no {@code /proc}. */
    private static Optional<String> read(long pid, String file) {
        try {
            return Optional.of(Files.readString(Path.of("/proc", Long.toString(pid), file), ISO_8859_1));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }
}
