package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A WebDriver server for Chromium, on the loopback address. It needs {@code chromedriver} on the {@code PATH} or in
 * {@code REACTIVELOCK_CHROMEDRIVER_EXECUTABLE}, and a Chromium or Chrome of the same version. Thread-safe.
 */
public final class ChromeDriver implements AutoCloseable {
    private static final Executable EXECUTABLE = new Executable("chromedriver", "chromedriver");

    private final int port;
    private final ServerProcess process;

    private ChromeDriver(int port, ServerProcess process) {
        this.port = port;
        this.process = process;
    }

    static Optional<String> missing() {
        return EXECUTABLE.missing();
    }

    /**
     * Starts the server, and waits until it accepts connections.
     *
     * @return the running server
     */
    public static ChromeDriver start() {
        int port = Ports.free();
        try {
            Path directory = Files.createTempDirectory("chromedriver");
            List<String> command = List.of(EXECUTABLE.command(), "--port=" + port);
            // The browser's profiles then end with the directory.
            ServerProcess process = new ServerProcess(port, directory, command, Map.of("TMPDIR", directory.toString()));
            process.awaitPort();
            return new ChromeDriver(port, process);
        } catch (IOException e) {
            throw new UncheckedIOException("could not start chromedriver", e);
        }
    }

    /** {@return the address for WebDriver requests} */
    public URI uri() {
        return URI.create("http://127.0.0.1:" + port);
    }

    /** Stops the server. Delete its sessions first, so that their browsers end. */
    @Override
    public void close() {
        process.close();
    }
}
