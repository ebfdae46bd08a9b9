package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A watchdog that stops an embedded server and deletes its directory, at the latest when this JVM exits for any reason.
 * A shutdown hook is not enough: it does not run when the JVM is killed or halted, which is how build tools end a test
 * JVM.
 *
 * <p>A small shell process waits for the end of its input, which arrives when this JVM closes the stream or dies. That
 * shell is no descendant of this JVM, and has a session of its own where the system allows it. A tool that ends a hanging
 * test kills the JVM's descendants or its process group, and would otherwise kill the watchdog first.
 */
final class Reaper implements AutoCloseable {
    /**
     * Starts the watchdog as an orphan, and prints a line when it is one. The {@code cat} ends with the watchdog, so that
     * this JVM can await that end.
     */
    private static final String DETACH = """
            exec 3<&0
            { ( $(command -v setsid) sh -c "$0" reaper "$@" <&3 & ); echo; } | cat
            """;

    private static final String WATCHDOG = """
            trap '' INT HUP TERM
            cat > /dev/null
            server=$(head -n 1 "$1")
            # a zombie process keeps its id
            alive() { [ -n "$1" ] && kill -0 "$1" && ! grep -q '^State:.*Z' "/proc/$1/status"; }
            family() { echo "$1"; for child in $(pgrep -P "$1"); do family "$child"; done; }
            if alive "$server"; then
              # a stopped server starts no further child
              kill -STOP "$server"
              processes=$(family "$server")
              kill -"$2" "$server"
              kill -CONT $processes
              tries=0
              while alive "$server" && [ $tries -lt 50 ]; do sleep 0.1; tries=$((tries + 1)); done
              kill -KILL $processes
            fi
            rm -rf "$3"
            """;

    static final boolean IS_WINDOWS =
            System.getProperty("os.name").toLowerCase(Locale.ROOT).startsWith("windows");

    private final @Nullable Process shell;

    private Reaper(@Nullable Process shell) {
        this.shell = shell;
    }

    /**
     * @param pidFile the file in which the running server records its process id
     * @param signal the signal that stops the server immediately, such as {@code KILL}
     * @param directory the directory to delete afterwards
     */
    static Reaper of(Path pidFile, String signal, Path directory) throws IOException {
        if (IS_WINDOWS) {
            return new Reaper(null); // no sh on Windows; rely on the shutdown hooks of the embedding libraries
        }
        Process shell = new ProcessBuilder(
                        "sh", "-c", DETACH, WATCHDOG, pidFile.toString(), signal, directory.toString())
                .redirectError(Redirect.DISCARD)
                .start();
        if (shell.getInputStream().read() < 0) {
            throw new IOException("the watchdog of the server in " + directory + " has not started");
        }
        return new Reaper(shell);
    }

    /** Stops the server if it is still running, and deletes its directory. */
    @Override
    public void close() {
        if (shell == null) {
            return;
        }
        try {
            shell.getOutputStream().close();
            shell.waitFor(2, TimeUnit.MINUTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
