package io.reactivelock.testservers;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An HAProxy that spreads TCP connections over servers on the loopback address, in turn. No artifact contains the
 * binary. If it is not found, {@link #missing()} returns the reason.
 */
public final class HaProxy implements AutoCloseable {
    private static final Executable EXECUTABLE = new Executable("haproxy", "haproxy");

    private final int port;
    private final ServerProcess process;

    private HaProxy(int port, List<Integer> targets) throws IOException {
        this.port = port;
        Path directory = Files.createTempDirectory("reactive-lock-haproxy-");
        String servers = targets.stream()
                .map(target -> "  server s" + target + " 127.0.0.1:" + target)
                .collect(joining("\n"));
        Path settings = Files.writeString(directory.resolve("haproxy.cfg"), """
                global
                  maxconn 200
                  nbthread 1
                  noreuseport
                listen servers
                  bind 127.0.0.1:%d
                  mode tcp
                  balance roundrobin
                  timeout connect 2m
                  timeout client 1h
                  timeout server 1h
                %s
                """.formatted(port, servers));
        List<String> command = List.of(EXECUTABLE.command(), "-db", "-f", settings.toString());
        process = new ServerProcess(port, directory, command, Map.of());
    }

    /** {@return the reason why HAProxy is unavailable, or empty if it is available} */
    public static Optional<String> missing() {
        return EXECUTABLE.missing();
    }

    /**
     * Starts an HAProxy, and returns when it accepts connections.
     *
     * @param targets the ports of the servers behind it, on the loopback address
     * @return the proxy; it stops when it is closed or the JVM exits
     * @throws IllegalArgumentException if there is no target
     * @throws IllegalStateException if HAProxy is missing
     */
    public static HaProxy start(List<Integer> targets) {
        if (targets.isEmpty()) {
            throw new IllegalArgumentException("targets must not be empty");
        }
        return Ports.tryUntilFree(port -> {
            HaProxy started = new HaProxy(port, targets);
            started.process.awaitPort();
            return started;
        });
    }

    /** {@return its port on the loopback address} */
    public int port() {
        return port;
    }

    /** Stops the proxy. Idempotent. */
    @Override
    public void close() {
        process.close();
    }
}
