package io.reactivelock.testservers;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;

/**
 * A Redis server for tests. An embedded server persists nothing unless configured otherwise.
 *
 * <p>Does not need JUnit. Thread-safe.
 */
public final class RedisServer implements AutoCloseable {
    /** System property with the {@code redis://} URI of an existing server for {@link #shared()}. */
    public static final String PROPERTY = "reactivelock.redis";

    /** Environment variable with the same meaning as {@link #PROPERTY}. The property takes precedence. */
    public static final String VARIABLE = "REACTIVELOCK_REDIS";

    /**
     * System property with the path of the Redis or Valkey executable for embedded servers and sentinels. Defaults to
     * the executable that comes with this module's dependencies.
     */
    public static final String EXECUTABLE_PROPERTY = "reactivelock.redis.executable";

    /** Environment variable with the same meaning as {@link #EXECUTABLE_PROPERTY}. The property takes precedence. */
    public static final String EXECUTABLE_VARIABLE = "REACTIVELOCK_REDIS_EXECUTABLE";

    private static final int DEFAULT_PORT = 6379;
    private static final String IMAGE = "redis:8-alpine";

    private static @Nullable RedisServer shared;

    private final URI uri;
    private final String description;
    private final @Nullable EmbeddedRedis embedded;
    private final Runnable close;

    private RedisServer(
            URI uri, String nameAndVersion, String source, @Nullable EmbeddedRedis embedded, Runnable close) {
        this.uri = uri;
        this.embedded = embedded;
        this.close = close;
        this.description = nameAndVersion + ", " + source + ", " + host() + ":" + port();
    }

    /** Puts a shared server behind the proxy of {@link ReplyDelay}. */
    private RedisServer(RedisServer direct) {
        this.uri = ReplyDelay.before(direct.uri, DEFAULT_PORT);
        this.embedded = direct.embedded;
        this.close = direct.close;
        this.description = ReplyDelay.describe(direct.description);
    }

    /**
     * Returns the server shared by all tests of this JVM. Uses the first that is available: the server set in
     * {@link #PROPERTY} or {@link #VARIABLE}, the configured executable, a Docker container, or the default embedded
     * server. The first call starts the server and prints its description. It stops when the JVM exits.
     *
     * @return the server; its {@link #close()} does nothing
     */
    public static synchronized RedisServer shared() {
        if (shared == null) {
            shared = ReplyDelay.isSet() ? new RedisServer(findOrStart()) : findOrStart();
            System.out.println("Tests use " + shared.description());
        }
        return shared;
    }

    /**
     * Starts a dedicated embedded server on a free loopback port, for tests that stop, pause or starve it.
     *
     * @param configLines additional lines of {@code redis.conf}
     * @return the server; it stops when it is closed or the JVM exits
     */
    public static RedisServer start(String... configLines) {
        return start(Map.of(), configLines);
    }

    /**
     * Starts a dedicated embedded server with environment variables, such as {@code LD_PRELOAD}. On Windows, the
     * environment must be empty.
     *
     * @param environment names and values
     * @param configLines additional lines of {@code redis.conf}
     * @return the server; it stops when it is closed or the JVM exits
     */
    public static RedisServer start(Map<String, String> environment, String... configLines) {
        EmbeddedRedis embedded = EmbeddedRedis.start(environment, List.of(configLines));
        return embedded(embedded, embedded::close);
    }

    private static RedisServer findOrStart() {
        Optional<String> named = ServerAddress.named(PROPERTY, VARIABLE);
        if (named.isPresent()) {
            return running(URI.create(named.get()), "as named");
        }
        if (ServerAddress.named(EXECUTABLE_PROPERTY, EXECUTABLE_VARIABLE).isEmpty() && Docker.answers()) {
            GenericContainer<?> container = Docker.container(IMAGE, DEFAULT_PORT);
            container.start();
            URI uri = URI.create("redis://" + container.getHost() + ":" + container.getMappedPort(DEFAULT_PORT));
            return running(uri, "container of " + IMAGE);
        }
        return embedded(EmbeddedRedis.start(List.of()), () -> {});
    }

    /** Wraps an existing server, which {@link #close()} leaves running. */
    static RedisServer running(URI uri, String source) {
        return new RedisServer(uri, RedisProbe.nameAndVersion(uri, DEFAULT_PORT), source, null, () -> {});
    }

    /** Wraps a server that its fixture closes. */
    static RedisServer of(EmbeddedRedis server) {
        return embedded(server, () -> {});
    }

    private static RedisServer embedded(EmbeddedRedis server, Runnable close) {
        URI uri = URI.create("redis://127.0.0.1:" + server.port());
        return new RedisServer(uri, server.nameAndVersion(), "embedded", server, close);
    }

    /** {@return the host name or address} */
    public String host() {
        return uri.getHost();
    }

    /** {@return the port} */
    public int port() {
        return ServerAddress.port(uri, DEFAULT_PORT);
    }

    /** {@return the {@code redis://} URI} */
    public String uri() {
        return uri.toString();
    }

    /** {@return a readable description with name, version, source and address} */
    public String description() {
        return description;
    }

    /** {@return the process id of an embedded server, or empty for any other server} A restart changes the id. */
    public OptionalLong pid() {
        return embedded == null ? OptionalLong.empty() : OptionalLong.of(embedded.pid());
    }

    /**
     * Kills an embedded server like {@code kill -9}, and waits until it has exited. Idempotent.
     *
     * @throws IllegalStateException if the server is not embedded
     */
    public void kill() {
        own().kill();
    }

    /**
     * Restarts an embedded server with the same port and its persisted data, after a {@link #kill()} if it is running.
     * Returns when it accepts commands.
     *
     * @throws IllegalStateException if the server is not embedded
     */
    public void restart() {
        own().restart();
    }

    /**
     * Restarts an embedded server like {@link #restart()}, but deletes its persisted data first.
     *
     * @throws IllegalStateException if the server is not embedded
     */
    public void restartEmpty() {
        own().restartEmpty();
    }

    private EmbeddedRedis own() {
        if (embedded == null) {
            throw new IllegalStateException(
                    "the server must be embedded to be killed or restarted, but was " + description);
        }
        return embedded;
    }

    /** Stops a server that {@link #start} returned. Idempotent. */
    @Override
    public void close() {
        close.run();
    }
}
