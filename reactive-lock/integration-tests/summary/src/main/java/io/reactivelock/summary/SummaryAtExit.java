package io.reactivelock.summary;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Runs inside Maven, and prints the summary when Maven exits. A last module could not do that: a failure skips it.
 *
 * <p>The summary gets a process of its own, because Maven has closed this class loader by then.
 */
public final class SummaryAtExit {
    private static final String INTERRUPTED = "to finish: the build was interrupted, and the counts are incomplete";

    private SummaryAtExit() {}

    /** Takes the folder of these classes, and the three arguments of {@link Main}. */
    public static void main(String[] args) {
        // Maven exposes its -D options as system properties. An install without tests has nothing to report.
        if (Boolean.getBoolean("maven.test.skip") || Boolean.getBoolean("skipTests")) {
            return;
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder summary =
                new ProcessBuilder(java, "-cp", args[0], Main.class.getName(), args[1], args[2], args[3]);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> run(summary)));
    }

    /** Maven ends every build, also a failed one, with a call of exit. A signal starts the hooks without that call. */
    private static boolean interrupted() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .noneMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }

    private static void run(ProcessBuilder summary) {
        if (interrupted()) {
            summary.command().add(INTERRUPTED);
        }
        try {
            summary.inheritIO().start().waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
