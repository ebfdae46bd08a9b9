package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A server started by a command, with a fixed port and its own directory. Runs one process at a time, which stops at
 * the latest when this JVM exits. Thread-safe.
 */
final class ServerProcess implements AutoCloseable {
    private static final int SHOWN_LOG_CHARACTERS = 8_000;

    private final int port;
    private final Path directory;
    private final List<String> command;
    private final Map<String, String> environment;
    private final Reaper reaper;
    private Process process;

    /**
     * Starts the process.
     *
     * @param directory the working directory, which is deleted on close
     */
    ServerProcess(int port, Path directory, List<String> command, Map<String, String> environment) throws IOException {
        this.port = port;
        this.directory = directory;
        this.command = List.copyOf(command);
        this.environment = Map.copyOf(environment);
        reaper = Reaper.of(directory.resolve("pid"), "KILL", directory);
        process = launch();
    }

    private Process launch() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile());
        builder.environment().putAll(environment);
        Process started = builder.start();
        Files.writeString(directory.resolve("pid"), started.pid() + "\n");
        return started;
    }

    /** A readiness check that throws until the server is ready. */
    interface Question {
        void ask() throws IOException;
    }

    /** Waits until the server accepts connections. */
    void awaitPort() throws IOException {
        await(() -> {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            }
        });
    }

    /** Repeats the check until it passes. Closes the server and throws if it exits or is not ready after 8 minutes. */
    void await(Question question) throws IOException {
        IOException last = null;
        for (int tries = 0; tries < 9_600; tries++) {
            try {
                question.ask();
                return;
            } catch (IOException notYet) {
                last = notYet;
                if (waitFor(50)) {
                    break;
                }
            }
        }
        String log = Files.readString(directory.resolve("log"));
        String end = log.substring(Math.max(0, log.length() - SHOWN_LOG_CHARACTERS));
        close();
        throw new IOException("the server exited or did not become ready; the end of its log: " + end, last);
    }

    private boolean waitFor(long millis) {
        try {
            return process.waitFor(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    synchronized long pid() {
        return process.pid();
    }

    /** Sends a signal such as {@code STOP}, and waits until it has been sent. */
    synchronized void signal(String name) {
        try {
            new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                    .start()
                    .onExit()
                    .join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Kills the process and its children like {@code kill -9}, and waits until it has exited. Idempotent. */
    synchronized void kill() {
        // The children of a dead process are no longer its descendants, and a living one would replace them.
        List<ProcessHandle> children = List.of();
        if (process.isAlive() && process.children().findAny().isPresent() && !Reaper.IS_WINDOWS) {
            signal("STOP");
            children = process.descendants().toList();
        }
        process.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
        process.onExit().orTimeout(2, TimeUnit.MINUTES).join();
    }

    /** Kills the process if it is running, and starts it again with its data. */
    synchronized void restart() {
        kill();
        try {
            process = launch();
            awaitPort();
        } catch (IOException e) {
            throw new UncheckedIOException("could not restart the server on port " + port, e);
        }
    }

    @Override
    public void close() {
        try {
            kill();
        } finally {
            reaper.close();
        }
    }
}
