package io.reactivelock.testservers;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import io.zonky.test.db.postgres.util.LinuxUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** One PostgreSQL server with its own data directory. Thread-safe. */
final class EmbeddedPostgresServer implements AutoCloseable {
    /** The superuser that the embedding library sets up, which is also the name of the database. */
    static final String USER = "postgres";

    private static final String PID_FILE = "postmaster.pid";
    /** The file in which the server records its command line, starting with the executable. */
    private static final String COMMAND_FILE = "postmaster.opts";

    private static final int START_SECONDS = 60;
    private static final int START_ATTEMPTS = 5;
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_.-]*");

    private final EmbeddedPostgres server;
    private final Path data;
    private final Reaper reaper;
    private volatile long pid;

    private EmbeddedPostgresServer(EmbeddedPostgres server, Path data, Reaper reaper) throws IOException {
        this.server = server;
        this.data = data;
        this.reaper = reaper;
        this.pid = pid(data.resolve(PID_FILE), server.getPort());
    }

    static EmbeddedPostgresServer start(Map<String, String> settings) {
        return Ports.tryUntilFree(port -> start(port, settings));
    }

    private static EmbeddedPostgresServer start(int port, Map<String, String> settings) throws IOException {
        PostgresBinaries.awaitRunnable();
        Path directory = Files.createTempDirectory("reactive-lock-postgres-");
        Path data = Files.createDirectory(directory.resolve("data"));
        boolean filled = PostgresTemplate.unpack(data);
        EmbeddedPostgres.Builder builder = EmbeddedPostgres.builder()
                .setPort(port)
                .setDataDirectory(data)
                .setCleanDataDirectory(!filled)
                .setPGStartupWait(Duration.ofMinutes(1))
                .setLocaleConfig("locale", "C")
                .setServerConfig("listen_addresses", "127.0.0.1")
                .setServerConfig("unix_socket_directories", "''")
                .setServerConfig("synchronous_commit", "on")
                .setServerConfig("max_connections", "200");
        if (!filled) {
            builder.setDataDirectoryCustomizer(made -> PostgresTemplate.pack(data));
        }
        settings.forEach((name, value) -> builder.setServerConfig(name, quoted(value)));
        Path pidFile = data.resolve(PID_FILE);
        Reaper reaper = Reaper.of(pidFile, "QUIT", directory);
        try {
            EmbeddedPostgres server = builder.start();
            return new EmbeddedPostgresServer(server, data, reaper);
        } catch (IOException | RuntimeException e) {
            reaper.close();
            throw e;
        }
    }

    /** Quotes a value, because the options pass through a shell. */
    private static String quoted(String value) {
        return PLAIN.matcher(value).matches() && !value.isEmpty() ? value : "'" + value.replace("'", "'\\''") + "'";
    }

    /**
     * Reads the process id from the first line of the file, and checks the port in the fourth. If the start failed, the
     * file is missing, even if an unrelated server answered on the port.
     */
    private static long pid(Path pidFile, int port) throws IOException {
        List<String> lines = Files.readAllLines(pidFile);
        if (!lines.get(3).equals(Integer.toString(port))) {
            throw new IOException("PostgreSQL must listen on port " + port + ", but uses " + lines.get(3));
        }
        return Long.parseLong(lines.get(0));
    }

    /** Sets the superuser's password, and switches all users from trust to SCRAM authentication. */
    void requirePassword(String password) {
        try (Connection connection = server.getPostgresDatabase().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("SET password_encryption = 'scram-sha-256'");
            // Tests open thousands of connections. PostgreSQL 16 and newer can make the hash cheap.
            statement.execute("SELECT set_config(name, '1', false) FROM pg_settings WHERE name = 'scram_iterations'");
            statement.execute("ALTER ROLE " + USER + " PASSWORD " + statement.enquoteLiteral(password));
            Path rules = data.resolve("pg_hba.conf");
            // "md5" selects SCRAM for each role whose password is stored in that form.
            Files.writeString(rules, Files.readString(rules).replace("trust", "md5"));
            statement.execute("SELECT pg_reload_conf()");
        } catch (IOException | SQLException e) {
            throw new IllegalStateException("could not set the password of PostgreSQL on port " + port(), e);
        }
    }

    int port() {
        return server.getPort();
    }

    long pid() {
        return pid;
    }

    /** Kills all server processes like {@code kill -9}, and starts the server again, which runs crash recovery. */
    synchronized void restart() {
        try {
            killAll();
            // a zombie process keeps its id, and would be mistaken for a running server
            Files.delete(data.resolve(PID_FILE));
            startAgain();
            pid = pid(data.resolve(PID_FILE), port());
        } catch (IOException e) {
            throw new UncheckedIOException("could not restart PostgreSQL on port " + port(), e);
        }
    }

    /** Suspends the main process first, so that it cannot fork new children while they are being killed. */
    private void killAll() throws IOException {
        ProcessHandle main =
                ProcessHandle.of(pid).orElseThrow(() -> new IOException("the PostgreSQL process has exited"));
        run(List.of("kill", "-STOP", Long.toString(pid)));
        List<ProcessHandle> children = main.children().toList();
        main.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
    }

    /** Retries, because the start fails while one of the killed processes still exists. */
    private void startAgain() throws IOException {
        List<String> start = List.of(
                executable("pg_ctl").toString(),
                "-D",
                data.toString(),
                "-w",
                "-t",
                Integer.toString(START_SECONDS),
                "restart");
        for (int attempt = 1; ; attempt++) {
            try {
                run(start);
                return;
            } catch (IOException e) {
                if (attempt == START_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private Path executable(String name) throws IOException {
        String command = Files.readString(data.resolve(COMMAND_FILE));
        return Path.of(command.substring(0, command.indexOf(' '))).resolveSibling(name);
    }

    /** Wraps a command as the embedding library does, because PostgreSQL refuses to run as root. */
    static List<String> notAsRoot(List<String> command) {
        List<String> line = new ArrayList<>(LinuxUtils.isUnshareAvailable() ? List.of("unshare", "-U") : List.of());
        line.addAll(command);
        return line;
    }

    private static void run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(notAsRoot(command))
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start();
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException("exit code " + process.exitValue() + " from " + String.join(" ", command));
        }
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            reaper.close();
        }
    }
}
