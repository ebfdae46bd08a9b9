package io.reactivelock.testservers;

import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * A PostgreSQL server for tests. An embedded server runs with {@code fsync} off for speed. Its data survives a killed
 * process, but not a power failure. Pass {@code fsync=on} to {@link #start(Map)} if that matters.
 *
 * <p>Does not need JUnit. Thread-safe.
 */
public final class PostgresServer implements AutoCloseable {
    /** System property with the {@code r2dbc:postgresql:} URL of an existing server for {@link #shared()}. */
    public static final String PROPERTY = "reactivelock.postgres";

    /** Environment variable with the same meaning as {@link #PROPERTY}. The property takes precedence. */
    public static final String VARIABLE = "REACTIVELOCK_POSTGRES";

    private static final int DEFAULT_PORT = 5432;
    private static final String IMAGE = "postgres:18-alpine";
    private static final String PASSWORD = "reactive-lock";

    /** If this system property is true, the shared embedded server requires passwords, as the container does. */
    private static final String SCRAM = "reactivelock.scram";

    /** Delayed tests run side by side, each with its own connections. */
    private static final Map<String, String> MANY_SESSIONS = Map.of("max_connections", "2000");

    private static @Nullable PostgresServer shared;

    private final URI uri;
    private final String username;
    private final String password;
    private final String description;
    private final @Nullable EmbeddedPostgresServer embedded;
    private final Runnable close;

    /** The same server without its delay; null if it has none. */
    private final @Nullable PostgresServer direct;

    private PostgresServer(URI uri, String source, @Nullable EmbeddedPostgresServer embedded, Runnable close) {
        String[] credentials = ServerAddress.credentials(uri, EmbeddedPostgresServer.USER, "");
        this.uri = uri;
        this.username = credentials[0];
        this.password = credentials[1];
        this.embedded = embedded;
        this.close = close;
        this.direct = null;
        this.description = "PostgreSQL " + version() + ", " + source + ", " + host() + ":" + port();
    }

    /** Puts a shared server behind the proxy of {@link ReplyDelay}. */
    private PostgresServer(PostgresServer direct) {
        this.uri = ReplyDelay.before(direct.uri, DEFAULT_PORT);
        this.username = direct.username;
        this.password = direct.password;
        this.embedded = direct.embedded;
        this.close = direct.close;
        this.direct = direct;
        this.description = ReplyDelay.describe(direct.description);
    }

    /**
     * Returns the server shared by all tests of this JVM. Uses the first that is available: the server set in
     * {@link #PROPERTY} or {@link #VARIABLE}, a Docker container, or an embedded server. The first call starts the
     * server and prints its description. It stops when the JVM exits.
     *
     * @return the server; its {@link #close()} does nothing
     */
    public static synchronized PostgresServer shared() {
        if (shared == null) {
            shared = ReplyDelay.isSet() ? new PostgresServer(findOrStart()) : findOrStart();
            System.out.println("Tests use " + shared.description());
        }
        return shared;
    }

    /**
     * Starts a dedicated embedded server on a free loopback port, for tests that stop or pause it.
     *
     * @return the server; it stops when it is closed or the JVM exits
     */
    public static PostgresServer start() {
        return start(Map.of());
    }

    /**
     * Starts a dedicated embedded server on a free loopback port, with additional {@code postgresql.conf} settings. The
     * defaults are {@code fsync=off}, {@code max_connections=200} and {@code timezone=UTC}.
     *
     * @param settings names and values
     * @return the server; it stops when it is closed or the JVM exits
     */
    public static PostgresServer start(Map<String, String> settings) {
        EmbeddedPostgresServer embedded = EmbeddedPostgresServer.start(settings);
        return embedded(embedded, EmbeddedPostgresServer.USER, embedded::close);
    }

    private static PostgresServer findOrStart() {
        Optional<String> named = ServerAddress.named(PROPERTY, VARIABLE);
        if (named.isPresent()) {
            return named(named.get());
        }
        if (Docker.answers()) {
            GenericContainer<?> container = Docker.container(IMAGE, DEFAULT_PORT)
                    .withEnv("POSTGRES_PASSWORD", PASSWORD)
                    .withCommand("postgres", "-c", "fsync=off", "-c", "max_connections=200")
                    // the image starts the server twice, the first time for its own set-up
                    .waitingFor(Wait.forLogMessage(".*ready to accept connections.*\\s", 2));
            container.start();
            URI uri =
                    uri("r2dbc:postgresql://" + EmbeddedPostgresServer.USER + ":" + PASSWORD + "@" + container.getHost()
                            + ":" + container.getMappedPort(DEFAULT_PORT) + "/" + EmbeddedPostgresServer.USER);
            return new PostgresServer(uri, "container of " + IMAGE, null, () -> {});
        }
        EmbeddedPostgresServer server = EmbeddedPostgresServer.start(ReplyDelay.isSet() ? MANY_SESSIONS : Map.of());
        String credentials = EmbeddedPostgresServer.USER;
        if (Boolean.getBoolean(SCRAM)) {
            server.requirePassword(PASSWORD);
            credentials += ":" + PASSWORD;
        }
        return embedded(server, credentials, () -> {});
    }

    /** Wraps an existing server, which {@link #close()} leaves running. */
    static PostgresServer named(String url) {
        return new PostgresServer(uri(url), "as named", null, () -> {});
    }

    private static PostgresServer embedded(EmbeddedPostgresServer server, String credentials, Runnable close) {
        URI uri = uri("r2dbc:postgresql://" + credentials + "@127.0.0.1:" + server.port() + "/"
                + EmbeddedPostgresServer.USER);
        return new PostgresServer(uri, "embedded", server, close);
    }

    private static URI uri(String url) {
        URI uri = url.startsWith("r2dbc:") ? URI.create(url.substring("r2dbc:".length())) : null;
        if (uri == null || uri.getHost() == null || !"postgresql".equals(uri.getScheme())) {
            throw new IllegalArgumentException(
                    "the PostgreSQL URL must have the form r2dbc:postgresql://user:password@host:port/database");
        }
        return uri;
    }

    /** {@return this server without any {@link ReplyDelay}, for a test that prepares or inspects it} */
    public PostgresServer direct() {
        return direct == null ? this : direct;
    }

    /** {@return the host name or address} */
    public String host() {
        return uri.getHost();
    }

    /** {@return the port} */
    public int port() {
        return ServerAddress.port(uri, DEFAULT_PORT);
    }

    /** {@return the database} */
    public String database() {
        String path = uri.getPath();
        return path == null || path.length() < 2 ? username : path.substring(1);
    }

    /** {@return the user name} In an embedded server or a container, this is a superuser. */
    public String username() {
        return username;
    }

    /** {@return the user's password, or an empty string if the server needs none} */
    public String password() {
        return password;
    }

    /** {@return the {@code r2dbc:postgresql:} URL, with user and password} */
    public String r2dbcUrl() {
        return "r2dbc:" + uri;
    }

    /** {@return a readable description with version, source and address} */
    public String description() {
        return description;
    }

    /**
     * {@return the id of an embedded server's main process, or empty for any other server} A restart changes the id.
     */
    public OptionalLong pid() {
        return embedded == null ? OptionalLong.empty() : OptionalLong.of(embedded.pid());
    }

    /**
     * Kills all processes of an embedded server like {@code kill -9}, and starts it again with the same port and data.
     * Returns when it has recovered and accepts connections.
     *
     * @throws IllegalStateException if the server is not embedded
     */
    public void restart() {
        if (embedded == null) {
            throw new IllegalStateException("the server must be embedded to be restarted, but was " + description);
        }
        embedded.restart();
    }

    /** Stops a server that {@link #start} returned. Idempotent. */
    @Override
    public void close() {
        close.run();
    }

    private String version() {
        String url = "jdbc:postgresql://" + host() + ":" + port() + "/" + database();
        try (Connection connection = DriverManager.getConnection(url, username, password)) {
            return connection.getMetaData().getDatabaseProductVersion();
        } catch (SQLException e) {
            throw new IllegalStateException("could not connect to PostgreSQL at " + host() + ":" + port(), e);
        }
    }
}
