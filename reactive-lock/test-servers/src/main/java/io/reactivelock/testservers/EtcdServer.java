package io.reactivelock.testservers;

import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;

/**
 * An etcd server for tests. No artifact contains the binary. Put {@code etcd} on the {@code PATH}, or set its path in
 * the environment variable {@code REACTIVELOCK_ETCD_EXECUTABLE} or the system property
 * {@code reactivelock.etcd.executable}. If no server is available, {@link #missing()} returns the reason, and tests are
 * skipped.
 *
 * <p>Does not need JUnit. Thread-safe.
 */
public final class EtcdServer implements AutoCloseable {
    /** System property with the {@code http://} address of an existing server for {@link #shared()}. */
    public static final String PROPERTY = "reactivelock.etcd";

    /** Environment variable with the same meaning as {@link #PROPERTY}. The property takes precedence. */
    public static final String VARIABLE = "REACTIVELOCK_ETCD";

    private static final int DEFAULT_PORT = 2379;
    private static final String IMAGE = "quay.io/coreos/etcd:v3.6.5";

    private static @Nullable EtcdServer shared;

    private final URI uri;
    private final String description;
    private final @Nullable EmbeddedEtcd embedded;

    private EtcdServer(URI uri, String description, @Nullable EmbeddedEtcd embedded) {
        this.uri = uri;
        this.description = description;
        this.embedded = embedded;
    }

    /** {@return the reason why {@link #shared()} has no server, or empty if one is available} */
    public static Optional<String> missing() {
        return ServerAddress.named(PROPERTY, VARIABLE).isPresent()
                ? Optional.empty()
                : missingExecutable().filter(reason -> !Docker.answers());
    }

    /** {@return the reason why {@link #start} cannot start a server, or empty if it can} */
    public static Optional<String> missingExecutable() {
        return EmbeddedEtcd.EXECUTABLE.missing();
    }

    /**
     * Returns the server shared by all tests of this JVM. Uses the first that is available: the server set in
     * {@link #PROPERTY} or {@link #VARIABLE}, the configured executable, a Docker container, or the executable on the
     * {@code PATH}. The first call starts the server and prints its description. It stops when the JVM exits.
     *
     * @return the server; its {@link #close()} does nothing
     * @throws IllegalStateException if no server is available
     */
    public static synchronized EtcdServer shared() {
        if (shared == null) {
            shared = ReplyDelay.isSet() ? findOrStart().delayed() : findOrStart();
            System.out.println("Tests use " + shared.description());
        }
        return shared;
    }

    private EtcdServer delayed() {
        return new EtcdServer(ReplyDelay.before(uri, DEFAULT_PORT), ReplyDelay.describe(description), embedded);
    }

    private static EtcdServer findOrStart() {
        Optional<String> named = ServerAddress.named(PROPERTY, VARIABLE);
        if (named.isPresent()) {
            return new EtcdServer(URI.create(named.get()), "etcd, as named, " + named.get(), null);
        }
        if (EmbeddedEtcd.EXECUTABLE.named().isEmpty() && Docker.answers()) {
            GenericContainer<?> container = Docker.container(IMAGE, DEFAULT_PORT)
                    .withCommand(
                            "etcd",
                            "--listen-client-urls=http://0.0.0.0:" + DEFAULT_PORT,
                            "--advertise-client-urls=http://0.0.0.0:" + DEFAULT_PORT);
            container.start();
            URI uri = URI.create("http://" + container.getHost() + ":" + container.getMappedPort(DEFAULT_PORT));
            return new EtcdServer(uri, "etcd, container of " + IMAGE + ", " + uri, null);
        }
        missing().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        return start();
    }

    /**
     * Starts a dedicated server on free loopback ports, for tests that stop or pause it.
     *
     * @param flags additional command-line flags, such as {@code --quota-backend-bytes=16777216}
     * @return the server; it stops when it is closed or the JVM exits
     */
    public static EtcdServer start(String... flags) {
        return start(1, flags).get(0);
    }

    /**
     * Starts a dedicated cluster.
     *
     * @param members the number of members
     * @param flags additional command-line flags for each member
     * @return the members; each stops when it is closed or the JVM exits
     */
    public static List<EtcdServer> start(int members, String... flags) {
        return EmbeddedEtcd.start(members, Arrays.asList(flags)).stream()
                .map(member -> new EtcdServer(
                        URI.create(member.uri()), member.nameAndVersion() + ", embedded, " + member.uri(), member))
                .toList();
    }

    /** {@return the host name or address} */
    public String host() {
        return uri.getHost();
    }

    /** {@return the port for clients} */
    public int port() {
        return ServerAddress.port(uri, DEFAULT_PORT);
    }

    /** {@return the address for clients} */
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
     * Restarts an embedded server with the same ports and data, after a {@link #kill()} if it is running. Returns when
     * it accepts connections.
     *
     * @throws IllegalStateException if the server is not embedded
     */
    public void restart() {
        own().restart();
    }

    private EmbeddedEtcd own() {
        if (embedded == null) {
            throw new IllegalStateException(
                    "the server must be embedded to be killed or restarted, but was " + description);
        }
        return embedded;
    }

    /** Stops a server that {@link #start} returned. Idempotent. */
    @Override
    public void close() {
        if (embedded != null && this != shared) {
            embedded.close();
        }
    }
}
