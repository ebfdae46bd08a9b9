package io.reactivelock.network;

import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A primary and its synchronous standby, which change places in a failover. */
final class Postgres {

    static final int PORT = 21400;
    static final String USER = "postgres";

    /** The keep-alives end the sessions of connections that a pool has dropped before the guard has used them. */
    private static final String SETTINGS = """
            listen_addresses = '*'
            unix_socket_directories = ''
            fsync = off
            max_connections = 400
            wal_keep_size = 256MB
            tcp_keepalives_idle = 120
            tcp_keepalives_interval = 5
            """;

    private final Network network;
    private final Path home;
    private final String programs = programs();

    private Node primary;
    private Node standby;
    private int copies;

    /** A host, and the server that runs there. */
    private static final class Node {

        final Host host;

        @Nullable
        Process server;

        Node(Host host) {
            this.host = host;
        }
    }

    Postgres(Network network, Path home) throws IOException {
        this.network = network;
        this.home = home;
        this.primary = new Node(network.add("db1"));
        this.standby = new Node(network.add("db2"));
        Path data = home.resolve("postgres-0");
        // PostgreSQL refuses to run as root, which the run is in its namespace.
        Commands.run(List.of("unshare", "-U", programs + "/initdb", "-N", "-A", "trust", "-U", USER, data.toString()));
        append(data.resolve("pg_hba.conf"), "host all all samenet trust\nhost replication all samenet trust\n");
        append(data.resolve("postgresql.conf"), SETTINGS + "port = " + PORT + "\n");
        start(primary, data, List.of());
        network.moveDatabase(primary.host);
        addStandby();
    }

    /** The embedded server unpacks the programs, and tells where they are. */
    private static String programs() {
        try (PostgresServer embedded = PostgresServer.start()) {
            return ask(embedded.host(), embedded.port(), "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
                    .get(0);
        }
    }

    private static void append(Path file, String text) throws IOException {
        Files.writeString(file, text, StandardOpenOption.APPEND);
    }

    private void start(Node node, Path data, List<String> settings) {
        List<String> command = new ArrayList<>(List.of("unshare", "-U", programs + "/postgres", "-D", data.toString()));
        settings.forEach(setting -> command.addAll(List.of("-c", setting)));
        node.server = node.host.serve("postgres", command);
        Commands.await("PostgreSQL on " + node.host, () -> answers(node));
    }

    private static boolean answers(Node node) {
        try (Connection connection = connect(node.host.address(), PORT)) {
            return connection.isValid(0);
        } catch (SQLException starting) {
            return false;
        }
    }

    List<Host> hosts() {
        return List.of(primary.host, standby.host);
    }

    Host primary() {
        return primary.host;
    }

    /** Makes the standby the primary, and gives it the address. The former primary knows nothing of that. */
    void promote() {
        Node former = primary;
        primary = standby;
        standby = former;
        ask("ALTER SYSTEM RESET synchronous_standby_names");
        ask("SELECT pg_reload_conf()");
        ask("SELECT pg_promote()");
        network.moveDatabase(primary.host);
    }

    /** Ends the former primary before the network heals, so that no client finds it again. */
    void stopStandby() {
        Process former = standby.server;
        if (former != null) {
            Commands.run(List.of("kill", "-QUIT", Long.toString(former.pid())));
            Commands.await("the end of the former primary", () -> !former.isAlive());
        }
    }

    /** Copies the primary, and waits until each commit needs the copy. */
    void addStandby() {
        Path data = home.resolve("postgres-" + ++copies);
        try (Connection session = connect(primary.host.address(), PORT)) {
            String source = rows(session, "SHOW data_directory").get(0);
            rows(session, "SELECT pg_backup_start('standby', true)");
            // The server removes files meanwhile, and the standby restores what the copy lacks from the log.
            Commands.run(List.of("sh", "-c", "cp -a \"$0\" \"$1\"; rm \"$1\"/postmaster.pid", source, data.toString()));
            String label =
                    rows(session, "SELECT labelfile FROM pg_backup_stop(false)").get(0);
            Commands.run(List.of("sh", "-c", "cp -a \"$0\"/pg_wal \"$1\" || true", source, data.toString()));
            Files.writeString(data.resolve("backup_label"), label);
            Files.writeString(data.resolve("standby.signal"), "");
        } catch (SQLException e) {
            throw new IllegalStateException("The primary could not be copied.", e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(
                standby,
                data,
                List.of("primary_conninfo=host=" + primary.host.address() + " port=" + PORT + " user=" + USER));
        ask("ALTER SYSTEM SET synchronous_standby_names = '*'");
        ask("SELECT pg_reload_conf()");
        Commands.await(
                "the synchronous standby",
                () -> ask("SELECT sync_state FROM pg_stat_replication").contains("sync"));
    }

    /** Sends a statement to the primary, and returns the first column of its rows. */
    List<String> ask(String sql) {
        return ask(primary.host.address(), PORT, sql);
    }

    private static List<String> ask(String host, int port, String sql) {
        try (Connection connection = connect(host, port)) {
            return rows(connection, sql);
        } catch (SQLException e) {
            throw new IllegalStateException("PostgreSQL has refused " + sql, e);
        }
    }

    private static Connection connect(String host, int port) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://" + host + ":" + port + "/postgres?socketTimeout=" + Commands.PATIENCE.toSeconds(),
                USER,
                "");
    }

    private static List<String> rows(Connection connection, String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            if (statement.execute(sql)) {
                ResultSet rows = statement.getResultSet();
                while (rows.next()) {
                    values.add(rows.getString(1));
                }
            }
        }
        return values;
    }
}
