package io.reactivelock.speed.harness;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;

/**
 * The servers of one JMH trial. Under {@code benchmarks/speed/run}, the harness has prepared them. Under plain JMH, a
 * trial uses the address that the user has set, or else starts an embedded server.
 */
public final class TrialServers implements AutoCloseable {
    /** The delay of each reply in the benchmarks whose names end in {@code Delayed}. */
    public static final Duration DELAY = Duration.ofMillis(1);

    private final String benchmark;
    private final Deque<Runnable> cleanups = new ArrayDeque<>();

    /** Takes the name of the benchmark method, whose suffix {@code Fsync} or {@code Delayed} selects the setup. */
    public TrialServers(String benchmark) {
        this.benchmark = benchmark;
    }

    /** Returns the value of a system property, or of the environment variable with the corresponding name. */
    public static Optional<String> configured(String property) {
        String variable = System.getenv(property.toUpperCase(Locale.ROOT).replace('.', '_'));
        return Optional.ofNullable(System.getProperty(property, variable))
                .map(String::strip)
                .filter(value -> !value.isEmpty());
    }

    /** Returns the address that the harness has prepared, or else the result of {@code prepare}. */
    public String address(Supplier<String> prepare) {
        return configured(Jmh.SERVER).orElseGet(prepare);
    }

    /** Returns the harness's address, the one in the property, or that of the server that {@code start} starts. */
    public String address(String property, Supplier<String> start) {
        return address(() -> configured(property).orElseGet(start));
    }

    /** Returns the resource, and closes it at the end of the trial. */
    public <T> T closeLater(T resource, Consumer<T> close) {
        cleanups.push(() -> close.accept(resource));
        return resource;
    }

    /** Returns whether an embedded database must flush each commit to disk. */
    public boolean needsFsync() {
        return benchmark.endsWith("Fsync");
    }

    /** Returns the URI of Redis. */
    public String redis() {
        return address(
                RedisServer.PROPERTY,
                () -> closeLater(RedisServer.start(), RedisServer::close).uri());
    }

    /** Returns the R2DBC URL of a PostgreSQL database. A new database is first passed to {@code createTables}. */
    public String postgres(Consumer<String> createTables) {
        return address(() -> {
            String url = configured(PostgresServer.PROPERTY)
                    .map(this::temporaryDatabase)
                    .orElseGet(this::startPostgres);
            createTables.accept(url);
            return benchmark.endsWith("Delayed") ? delayed(url) : url;
        });
    }

    private String startPostgres() {
        return closeLater(PostgresServer.start(Map.of("fsync", needsFsync() ? "on" : "off")), PostgresServer::close)
                .r2dbcUrl();
    }

    /** Creates a database for this trial, so that the benchmark cannot touch the user's tables and fences. */
    private String temporaryDatabase(String url) {
        String name = "reactive_lock_benchmark_" + UUID.randomUUID().toString().substring(0, 8);
        if (!url.matches("r2dbc:postgresql://[^/?]+/[^/?]+")) {
            throw new BenchmarkException(PostgresServer.PROPERTY
                    + " must have the form r2dbc:postgresql://user:password@host:port/database.");
        }
        execute(url, "CREATE DATABASE " + name);
        cleanups.push(() -> execute(url, "DROP DATABASE " + name + " WITH (FORCE)"));
        return url.substring(0, url.lastIndexOf('/') + 1) + name;
    }

    private String delayed(String url) {
        URI server = URI.create(url.substring("r2dbc:".length()));
        int port = server.getPort() < 0 ? 5432 : server.getPort();
        TcpProxy proxy = closeLater(TcpProxy.to(server.getHost(), port), TcpProxy::close);
        proxy.delayReplies(DELAY);
        return url.replaceFirst("@[^@/]+/", "@" + proxy.host() + ":" + proxy.port() + "/");
    }

    private static void execute(String url, String sql) {
        Flux.usingWhen(
                        ConnectionFactories.get(url).create(),
                        connection -> Flux.from(connection.createStatement(sql).execute())
                                .flatMap(Result::getRowsUpdated),
                        Connection::close)
                .blockLast(Duration.ofMinutes(2));
    }

    @Override
    public void close() {
        while (!cleanups.isEmpty()) {
            cleanups.pop().run();
        }
    }
}
