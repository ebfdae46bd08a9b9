package io.reactivelock.testservers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A Pgpool-II in front of one PostgreSQL server. It keeps its default rules for a failover, so it takes the server for
 * dead when an administrator ends one of its sessions. No artifact contains the binary. If it is not found,
 * {@link #missing()} returns the reason.
 */
public final class Pgpool implements AutoCloseable {
    private static final Executable EXECUTABLE = new Executable("pgpool", "pgpool");

    /** Starts a program in an IPC namespace of its own. The system frees its shared memory even after a kill. */
    private static final List<String> OWN_IPC = List.of("unshare", "--map-root-user", "--ipc");

    private final int port;
    private final Path failoverMark;
    private final ServerProcess process;
    private final Optional<ProcessHandle> main;

    private Pgpool(int port, PostgresServer server, String... settings) throws IOException {
        this.port = port;
        Path directory = Files.createTempDirectory("reactive-lock-pgpool-");
        failoverMark = directory.resolve("failover");
        Path administrators = Files.createFile(directory.resolve("pcp.conf"));
        // Version 4.4 has renamed socket_dir. Each version ignores the name that it does not know.
        Path file = Files.writeString(directory.resolve("pgpool.conf"), """
                backend_clustering_mode = 'streaming_replication'
                listen_addresses = '127.0.0.1'
                port = %1$d
                pcp_listen_addresses = ''
                socket_dir = '%2$s'
                unix_socket_directories = '%2$s'
                pcp_socket_dir = '%2$s'
                logdir = '%2$s'
                pid_file_name = '%2$s/pgpool.pid'
                backend_hostname0 = '%3$s'
                backend_port0 = %4$d
                backend_weight0 = 1
                sr_check_user = '%5$s'
                pool_passwd = ''
                enable_shared_relcache = off
                failover_command = 'touch %6$s'
                %7$s
                """.formatted(
                        port,
                        directory,
                        server.host(),
                        server.port(),
                        server.username(),
                        failoverMark,
                        String.join("\n", settings)));
        List<String> command = new ArrayList<>(allowsNamespaces() ? OWN_IPC : List.of());
        command.addAll(List.of(EXECUTABLE.command(), "-n", "-f", file.toString(), "-F", administrators.toString()));
        process = new ServerProcess(port, directory, command, Map.of());
        main = ProcessHandle.of(process.pid());
    }

    /** Containers often forbid namespaces, and only Linux has them. */
    static boolean allowsNamespaces() {
        List<String> probe = new ArrayList<>(OWN_IPC);
        probe.add("true");
        try {
            return new ProcessBuilder(probe).start().onExit().join().exitValue() == 0;
        } catch (IOException noProgram) {
            return false;
        }
    }

    /** {@return the reason why Pgpool-II is unavailable, or empty if it is available} */
    public static Optional<String> missing() {
        return EXECUTABLE.missing();
    }

    /**
     * Starts a Pgpool-II, and returns when it accepts connections. It serves 32 clients at a time.
     *
     * @param server an embedded server, which asks for no password
     * @param settings further lines of {@code pgpool.conf}
     * @return the pooler; it stops when it is closed or the JVM exits
     * @throws IllegalStateException if Pgpool-II is missing
     */
    public static Pgpool start(PostgresServer server, String... settings) {
        return Ports.tryUntilFree(port -> {
            Pgpool started = new Pgpool(port, server, settings);
            started.process.awaitPort();
            return started;
        });
    }

    /** {@return its port on the loopback address} */
    public int port() {
        return port;
    }

    ServerProcess process() {
        return process;
    }

    /** {@return whether it has taken the server for dead, and has run its {@code failover_command}} */
    public boolean hasFailedOver() {
        return Files.exists(failoverMark);
    }

    /** Stops the pooler. Idempotent. */
    @Override
    public void close() {
        try {
            main.filter(ProcessHandle::isAlive).ifPresent(this::shutDown);
        } finally {
            process.close();
        }
    }

    /** Without a namespace, only an orderly shutdown frees its shared memory and its semaphores. */
    private void shutDown(ProcessHandle running) {
        process.signal("INT");
        running.onExit().completeOnTimeout(running, 10, TimeUnit.SECONDS).join();
    }
}
