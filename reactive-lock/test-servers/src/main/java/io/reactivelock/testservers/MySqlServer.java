package io.reactivelock.testservers;

import java.net.URI;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * A MariaDB or MySQL server for tests. {@link MySqlFlavour} explains where it comes from. An embedded server does not
 * wait for the disk: its data survives a killed process, but not a power failure. The binary log keeps its default,
 * which is on for MySQL and off for MariaDB.
 *
 * <p>Needs {@code org.mariadb.jdbc:mariadb-java-client} on the class path. Does not need JUnit. Thread-safe.
 */
public final class MySqlServer implements AutoCloseable {
    private static final int DEFAULT_PORT = 3306;
    private static final String PASSWORD = "reactive-lock";
    private static final Map<MySqlFlavour, MySqlServer> SHARED = new EnumMap<>(MySqlFlavour.class);

    private final MySqlFlavour flavour;
    private final MySqlDatabase root;

    /** The same server without its delay; null if it has none. */
    private final @Nullable MySqlServer direct;

    private final String description;
    private final @Nullable ServerProcess process;

    private MySqlServer(MySqlFlavour flavour, MySqlDatabase root, String source, @Nullable ServerProcess process) {
        this.flavour = flavour;
        this.root = root;
        this.direct = null;
        this.process = process;
        String version = root.execute("SELECT VERSION()").get(0);
        this.description = (version.contains("MariaDB") ? "MariaDB " : "MySQL ") + version.split("-", -1)[0] + ", "
                + source + ", " + root.host() + ":" + root.port();
    }

    /** Puts a shared server behind the proxy of {@link ReplyDelay}. */
    private MySqlServer(MySqlServer direct) {
        this.flavour = direct.flavour;
        this.root = direct.root.through(ReplyDelay.before(direct.host(), direct.port()));
        this.direct = direct;
        this.process = direct.process;
        this.description = ReplyDelay.describe(direct.description);
    }

    /** {@return {@link #shared(MySqlFlavour)} for {@link MySqlFlavour#byDefault()}} */
    public static MySqlServer shared() {
        return shared(MySqlFlavour.byDefault());
    }

    /**
     * Returns the server shared by all tests of this JVM. Uses the first that is available: the configured server, the
     * configured executable, a Docker container, or the executable on the {@code PATH}. The first call starts the
     * server and prints its description. It stops when the JVM exits.
     *
     * @param flavour the kind of server
     * @return the server; it cannot be killed or paused, and its {@link #close()} does nothing
     * @throws IllegalStateException if no server is available
     */
    public static synchronized MySqlServer shared(MySqlFlavour flavour) {
        return SHARED.computeIfAbsent(flavour, absent -> {
            MySqlServer server = ReplyDelay.isSet() ? new MySqlServer(findOrStart(flavour)) : findOrStart(flavour);
            System.out.println("Tests use " + server.description());
            return server;
        });
    }

    private static MySqlServer findOrStart(MySqlFlavour flavour) {
        Optional<String> named = flavour.address();
        if (named.isPresent()) {
            return named(flavour, named.get());
        }
        if (flavour.executable().named().isEmpty() && Docker.answers()) {
            GenericContainer<?> container = Docker.container(flavour.image(), DEFAULT_PORT)
                    .withEnv("MYSQL_ROOT_PASSWORD", PASSWORD)
                    .withCommand("--innodb-flush-log-at-trx-commit=2", "--sync-binlog=0", "--max-connections=400")
                    // the image starts the server twice, the first time without a port
                    .waitingFor(Wait.forLogMessage(".*port: 3306 .*\\s", 1).withStartupTimeout(Duration.ofMinutes(2)));
            container.start();
            MySqlDatabase root = new MySqlDatabase(
                    container.getHost(), container.getMappedPort(DEFAULT_PORT), "mysql", "root", PASSWORD);
            return new MySqlServer(flavour, root, "container of " + flavour.image(), null);
        }
        // delayed tests run side by side, each with its own connections
        List<String> options = ReplyDelay.isSet() ? List.of("--max-connections=2000") : List.of();
        return new MySqlServer(
                flavour, EmbeddedMySql.start(flavour, options, Map.of()).root(), "embedded", null);
    }

    /** Wraps an existing server, which {@link #close()} leaves running. */
    static MySqlServer named(MySqlFlavour flavour, String url) {
        URI uri = url.matches("r2dbc:(mysql|mariadb)://.+") ? URI.create(url.substring("r2dbc:".length())) : null;
        if (uri == null || uri.getHost() == null) {
            throw new IllegalArgumentException(
                    "the URL must have the form r2dbc:" + flavour.id() + "://user:password@host:port");
        }
        String[] login = ServerAddress.credentials(uri, "root", "");
        MySqlDatabase root =
                new MySqlDatabase(uri.getHost(), ServerAddress.port(uri, DEFAULT_PORT), "mysql", login[0], login[1]);
        return new MySqlServer(flavour, root, "as named", null);
    }

    /**
     * Starts a dedicated server of {@link MySqlFlavour#byDefault()}.
     *
     * @param options additional command-line options
     * @return the server; it stops when it is closed or the JVM exits
     */
    public static MySqlServer start(String... options) {
        return start(MySqlFlavour.byDefault(), options);
    }

    /**
     * Starts a dedicated embedded server on a free loopback port, for tests that stop or pause it.
     *
     * @param flavour the kind of server
     * @param options additional command-line options, such as {@code --transaction-isolation=READ-COMMITTED}
     * @return the server; it stops when it is closed or the JVM exits
     * @throws IllegalStateException if the executable is missing
     */
    public static MySqlServer start(MySqlFlavour flavour, String... options) {
        return start(flavour, List.of(options), Map.of());
    }

    static MySqlServer start(MySqlFlavour flavour, List<String> options, Map<String, String> scripts) {
        EmbeddedMySql embedded = EmbeddedMySql.start(flavour, options, scripts);
        return new MySqlServer(flavour, embedded.root(), "embedded", embedded.process());
    }

    /** {@return this server without any {@link ReplyDelay}, for a test that prepares or inspects it} */
    public MySqlServer direct() {
        return direct == null ? this : direct;
    }

    /** {@return the kind of server} */
    public MySqlFlavour flavour() {
        return flavour;
    }

    /** {@return the host name or address} */
    public String host() {
        return root.host();
    }

    /** {@return the port} */
    public int port() {
        return root.port();
    }

    /** {@return the database {@code mysql}, for a user with every right} */
    public MySqlDatabase root() {
        return root;
    }

    /**
     * Returns a database for a user with every right.
     *
     * @param database a database of this server
     * @return the same database with the user of {@link #root()}
     */
    public MySqlDatabase rootIn(MySqlDatabase database) {
        return new MySqlDatabase(host(), port(), database.name(), root.username(), root.password());
    }

    /**
     * {@return a new empty database, with a new user who has all privileges on this database and no others} Both stay
     * until the server's data is deleted.
     */
    public MySqlDatabase newDatabase() {
        String name = uniqueName();
        direct().root.execute("CREATE DATABASE " + name);
        return newUser(new MySqlDatabase(host(), port(), name, root.username(), root.password()), "ALL");
    }

    /**
     * Creates a user who has privileges on one database only.
     *
     * @param database a database of this server
     * @param privileges the privileges as in {@code GRANT}, such as {@code SELECT, EXECUTE}
     * @return the same database with the new user
     */
    public MySqlDatabase newUser(MySqlDatabase database, String privileges) {
        String user = uniqueName();
        direct().root
                .execute(
                        "CREATE USER '" + user + "'@'%' IDENTIFIED BY '" + PASSWORD + "'",
                        "GRANT " + privileges + " ON `" + database.name() + "`.* TO '" + user + "'@'%'");
        MySqlDatabase granted = new MySqlDatabase(host(), port(), database.name(), user, PASSWORD);
        // the first login puts the password into MySQL's cache
        granted.at(direct().host(), direct().port()).execute();
        return granted;
    }

    /** Has no underscore, which is a wildcard in {@code GRANT}. */
    private static String uniqueName() {
        return "t" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    }

    /** {@return a readable description with name, version, source and address} */
    public String description() {
        return description;
    }

    /** {@return the process id of a dedicated server, or empty for any other server} A restart changes the id. */
    public OptionalLong pid() {
        return process == null ? OptionalLong.empty() : OptionalLong.of(process.pid());
    }

    /**
     * Kills a dedicated server like {@code kill -9}, and waits until it has exited. Idempotent.
     *
     * @throws IllegalStateException if the server is not dedicated
     */
    public void kill() {
        own().kill();
    }

    /**
     * Restarts a dedicated server with the same port, options and data, after a {@link #kill()} if it is running.
     * Returns when it has recovered and answers.
     *
     * @throws IllegalStateException if the server is not dedicated
     */
    public void restart() {
        own().restart();
        root.execute();
    }

    /**
     * Freezes a dedicated server like {@code kill -STOP}. Its connections stay open.
     *
     * @throws IllegalStateException if the server is not dedicated
     */
    public void pause() {
        own().signal("STOP");
    }

    /**
     * Lets a paused server continue.
     *
     * @throws IllegalStateException if the server is not dedicated
     */
    public void resume() {
        own().signal("CONT");
    }

    private ServerProcess own() {
        if (process == null) {
            throw new IllegalStateException(
                    "the server must come from start() to be killed, paused or restarted, but was " + description);
        }
        return process;
    }

    /** Stops a dedicated server, and deletes its data. Idempotent. */
    @Override
    public void close() {
        if (process != null) {
            process.close();
        }
    }
}
