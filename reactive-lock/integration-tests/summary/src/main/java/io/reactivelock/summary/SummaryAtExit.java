package io.reactivelock.summary;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Runs inside Maven, and prints the summary when Maven exits. A last module could not do that: a failure skips it.
 *
 * <p>The summary gets a process of its own, because Maven has closed this class loader by then.
 */
public final class SummaryAtExit {
    private SummaryAtExit() {}

    /** Takes the folder of these classes, the root of the checkout, and the start of the build. */
    public static void main(String[] args) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder summary =
                new ProcessBuilder(java, "-cp", args[0], Main.class.getName(), "report", args[1], args[2]);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> run(summary)));
    }

    private static void run(ProcessBuilder summary) {
        try {
            summary.inheritIO().start().waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
