package io.reactivelock.testservers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * The first run of a program that this JVM has written. Linux refuses to run a file that is open for writing: "Text
 * file busy". Closing the file is not enough, because a process that another thread starts meanwhile inherits the
 * descriptor, and keeps it for a moment. After one run has succeeded, no such process is left.
 */
final class UnpackedExecutable {
    /** ETXTBSY. The text after the number depends on the locale. */
    private static final Pattern BUSY = Pattern.compile("error: 26\\b");

    /** Each attempt starts a process, so a slow machine waits longer. */
    private static final int ATTEMPTS = 50_000;

    private UnpackedExecutable() {}

    /** Waits until the file can run, and returns its output for {@code --version}. */
    static String awaitRunnable(Path file) throws IOException {
        ProcessBuilder version = new ProcessBuilder(file.toString(), "--version").redirectErrorStream(true);
        for (int attempt = 1; ; attempt++) {
            try (InputStream output = version.start().getInputStream()) {
                return new String(output.readAllBytes(), UTF_8);
            } catch (IOException e) {
                if (!BUSY.matcher(String.valueOf(e.getMessage())).find() || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
