package io.reactivelock.testservers.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads the SQL scripts of released commits from git. A test that uses them needs the tag {@code full} or
 * {@code nightly}, because the default build must pass without the history. Thread-safe.
 */
public final class ReleasedSql {
    /** The newest release, which is the only one whose instances may run beside today's. */
    public static final String PREVIOUS = "8ef5eb368";

    private static final String RESOURCES = "/src/main/resources/io/reactivelock/";
    private static final Map<String, String> SCRIPTS = new ConcurrentHashMap<>();

    private ReleasedSql() {}

    /** Returns the guard's script for PostgreSQL, which the first release had in another module. */
    public static String postgresGuard(String commit) {
        return read(
                commit,
                commit.equals("f91fa14")
                        ? "fencing-guard" + RESOURCES + "fencing/fencing_guard.sql"
                        : "fencing-guard/postgresql" + RESOURCES + "fencing/postgresql/fencing_guard.sql");
    }

    /** Returns the guard's script for MySQL and MariaDB. */
    public static String mySqlGuard(String commit) {
        return read(commit, "fencing-guard/mysql-sql" + RESOURCES + "fencing/mysql/fencing_guard.sql");
    }

    /** Returns the script of the PostgreSQL lock store. */
    public static String postgresLocks(String commit) {
        return read(commit, "reactive-lock/backends/postgresql" + RESOURCES + "postgresql/reactive_lock.sql");
    }

    /**
     * Returns the script at a path in a module's {@code src/main/resources}. If the module has its script in parts, in
     * {@code src/main/sql}, this method concatenates them in name order, as the build does.
     *
     * @throws IllegalStateException if git cannot find the commit or the script
     */
    public static String read(String commit, String path) {
        return SCRIPTS.computeIfAbsent(commit + ":" + path, key -> {
            String parts = path.replaceFirst("/resources/.*", "/sql/");
            List<String> files = git("ls-tree", "--full-tree", "--name-only", commit, path, parts)
                    .lines()
                    .toList();
            if (files.isEmpty()) {
                throw new IllegalStateException("The commit " + commit + " has no script " + path);
            }
            StringBuilder script = new StringBuilder();
            files.forEach(file -> script.append(git("cat-file", "blob", commit + ":" + file)));
            return script.toString();
        });
    }

    private static String git(String... arguments) {
        ProcessBuilder command = new ProcessBuilder("git");
        command.command().addAll(List.of(arguments));
        try {
            Process git = command.start();
            String output = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            String errors = new String(git.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
            if (git.waitFor() != 0) {
                throw new IllegalStateException("This test reads released SQL, and needs a clone with its history: run"
                        + " 'git fetch --unshallow'. " + String.join(" ", command.command()) + " failed: " + errors);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException("This test reads released SQL, and needs git", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while reading released SQL", e);
        }
    }
}
