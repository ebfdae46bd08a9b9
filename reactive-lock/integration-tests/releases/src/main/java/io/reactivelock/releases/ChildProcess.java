package io.reactivelock.releases;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs a process to its end. */
public final class ChildProcess {
    private ChildProcess() {}

    /**
     * Returns the output and the errors of a process. An interrupt, such as the timeout of a test, kills it.
     *
     * @throws IllegalStateException with that text, if the exit code is not 0
     */
    public static String run(ProcessBuilder command) {
        try {
            Path log = Files.createTempFile("reactive-lock-", ".log");
            try {
                boolean succeeded = succeeds(command.redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start());
                String output = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
                if (!succeeded) {
                    throw new IllegalStateException(command.command().get(0) + " failed:\n" + output);
                }
                return output;
            } finally {
                Files.delete(log);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean succeeds(Process process) {
        try {
            return process.waitFor() == 0;
        } catch (InterruptedException e) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
