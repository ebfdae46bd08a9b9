package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A PgBouncer connection pooler in front of a PostgreSQL server. No artifact contains the binary. If it is not found,
 * {@link #missing()} returns the reason.
 */
public final class PgBouncer implements AutoCloseable {
    private static final Executable EXECUTABLE = new Executable("pgbouncer", "pgbouncer");

    private final int port;
    private final Path log;
    private final ServerProcess process;

    private PgBouncer(int port, PostgresServer server, String database, String login, String mode, int poolSize)
            throws IOException {
        this.port = port;
        Path directory = Files.createTempDirectory("reactive-lock-pgbouncer-");
        log = directory.resolve("log");
        Path settings = Files.writeString(directory.resolve("pgbouncer.ini"), """
                [databases]
                %1$s = host=%2$s port=%3$d %4$s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %5$d
                unix_socket_dir =
                auth_type = any
                pool_mode = %6$s
                default_pool_size = %7$d
                ignore_startup_parameters = extra_float_digits, search_path
                """.formatted(
                        database, server.host(), server.port(), login, port, mode, poolSize));
        // PgBouncer refuses to run as root, so another user must be able to read the file
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        String command = EXECUTABLE.command();
        process = new ServerProcess(
                port,
                directory,
                "root".equals(System.getProperty("user.name"))
                        ? List.of(command, "-u", "nobody", settings.toString())
                        : List.of(command, settings.toString()),
                Map.of());
    }

    /** {@return the reason why PgBouncer is unavailable, or empty if it is available} */
    public static Optional<String> missing() {
        return EXECUTABLE.missing();
    }

    /**
     * Starts a PgBouncer, and returns when it accepts connections.
     *
     * @param server the PostgreSQL server behind the pooler
     * @param schema the {@code search_path} of its sessions
     * @param mode {@code session}, {@code transaction} or {@code statement}
     * @return the pooler; it stops when it is closed or the JVM exits
     * @throws IllegalStateException if PgBouncer is missing
     */
    public static PgBouncer start(PostgresServer server, String schema, String mode) {
        String password = server.password().isEmpty() ? "none" : server.password();
        String login = "user=%s password=%s connect_query='SET search_path = %s'";
        return launch(server, server.database(), login.formatted(server.username(), password, schema), mode, 3);
    }

    /**
     * Starts a PgBouncer whose sessions belong to one role, and returns when it accepts connections.
     *
     * @param server an embedded server, which asks for no password
     * @param role the role of its sessions, whose own settings apply
     * @param mode {@code session}, {@code transaction} or {@code statement}
     * @param poolSize the most sessions that it opens on the server
     * @return the pooler; it stops when it is closed or the JVM exits
     * @throws IllegalStateException if PgBouncer is missing
     */
    public static PgBouncer startForRole(PostgresServer server, String role, String mode, int poolSize) {
        return launch(server, server.database(), "user=" + role, mode, poolSize);
    }

    /**
     * Starts a pooler in transaction mode for another database than the server's own, with 20 sessions.
     *
     * @param server the server behind the pooler
     * @param database the name of the database
     * @return the running pooler, which the caller must close
     */
    public static PgBouncer startForDatabase(PostgresServer server, String database) {
        String password = server.password().isEmpty() ? "none" : server.password();
        return launch(server, database, "user=" + server.username() + " password=" + password, "transaction", 20);
    }

    private static PgBouncer launch(PostgresServer server, String database, String login, String mode, int poolSize) {
        return Ports.tryUntilFree(port -> {
            PgBouncer started = new PgBouncer(port, server, database, login, mode, poolSize);
            started.process.awaitPort();
            return started;
        });
    }

    /** {@return its port on the loopback address} */
    public int port() {
        return port;
    }

    /** {@return its log output so far} */
    public String log() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the pooler. Idempotent. */
    @Override
    public void close() {
        process.close();
    }
}
