package io.reactivelock.spring.internal.redis;

import io.lettuce.core.RedisURI;
import io.reactivelock.spring.internal.StartupException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The servers and credentials, in the shape of {@code spring.data.redis}. They have the same precedence as in Spring
 * Boot, so that instances with and without Spring Data Redis find the same locks.
 */
record RedisAddress(
        @Nullable String url,
        @Nullable String host,
        @Nullable Integer port,
        int database,
        @Nullable String username,
        @Nullable String password,
        @Nullable Sentinel sentinel,
        @Nullable Nodes cluster,
        @Nullable Nodes masterreplica) {

    record Sentinel(
            String master,
            @DefaultValue List<String> nodes,
            @Nullable String username,
            @Nullable String password) {}

    /** Servers in the form {@code host:port}. */
    record Nodes(@DefaultValue List<String> nodes) {}

    /** Returns whether an address is configured, as opposed to the default of localhost. */
    boolean isSet() {
        return Stream.of(url, host, port, sentinel, cluster, masterreplica).anyMatch(Objects::nonNull);
    }

    boolean isCluster() {
        return sentinel == null && cluster != null;
    }

    /**
     * Returns one URI, or one for each node of a Cluster.
     *
     * @param options applies the client's options to each server, including sentinels
     * @throws StartupException if the URL is invalid, or the servers are a static list of a master and its replicas
     */
    List<RedisURI> uris(UnaryOperator<RedisURI.Builder> options) {
        if (url != null) {
            return withValuesOf(url).uris(options);
        }
        Stream<RedisURI.Builder> servers;
        if (sentinel != null) {
            RedisURI.Builder master =
                    RedisURI.builder().withSentinelMasterId(sentinel.master).withDatabase(database);
            for (String node : sentinel.nodes) {
                master.withSentinel(options.apply(logIn(node(node), sentinel.username, sentinel.password))
                        .build());
            }
            servers = Stream.of(master);
        } else if (cluster != null) {
            servers = cluster.nodes.stream().map(RedisAddress::node);
        } else if (masterreplica != null) {
            throw staticMasterReplica();
        } else {
            servers = Stream.of(RedisURI.builder()
                    .withHost(Objects.requireNonNullElse(host, "localhost"))
                    .withPort(Objects.requireNonNullElse(port, RedisURI.DEFAULT_REDIS_PORT))
                    .withDatabase(database));
        }
        return servers.map(server ->
                        options.apply(logIn(server, username, password)).build())
                .toList();
    }

    static StartupException staticMasterReplica() {
        return new StartupException(
                "The application's Redis is a static list of a master and its replicas, which cannot hold locks:"
                        + " after a failover, the client cannot tell which server is the master.",
                "Set reactive-lock.redis.url=redis://HOST:6379 to the server for the locks. Or let Sentinel"
                        + " (spring.data.redis.sentinel) or a Cluster (spring.data.redis.cluster) manage the servers.");
    }

    /** Does not use Lettuce's parser, which also reads a database from the query. Boot ignores the query. */
    private RedisAddress withValuesOf(String text) {
        URI uri = parse(text);
        String login = Objects.requireNonNullElse(uri.getUserInfo(), "");
        int colon = login.indexOf(':');
        return new RedisAddress(
                null,
                uri.getHost(),
                uri.getPort() < 0 ? null : uri.getPort(),
                uri.getPath().length() > 1 ? Integer.parseInt(uri.getPath().substring(1)) : 0,
                colon < 0 ? null : login.substring(0, colon),
                login.substring(colon + 1),
                sentinel,
                cluster,
                masterreplica);
    }

    private static URI parse(String text) {
        try {
            URI uri = new URI(text);
            if (text.matches("rediss?:.*")
                    && uri.getHost() != null
                    && uri.getPath().matches("(/\\d*)?")) {
                return uri;
            }
        } catch (URISyntaxException _) {
            throw invalidUrl(); // without the cause, whose message has the password
        }
        throw invalidUrl();
    }

    private static StartupException invalidUrl() {
        return new StartupException(
                "Invalid value for configuration property 'spring.data.redis.url': it is not a Redis URL.",
                "Write it as redis://HOST:6379 or rediss://USER:PASSWORD@HOST:6379/0, and percent-encode the password.");
    }

    private static RedisURI.Builder node(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        if (colon < 0) {
            throw new StartupException(
                    "The node '" + hostAndPort + "' in spring.data.redis has no port.", "Write it as HOST:PORT.");
        }
        return RedisURI.Builder.redis(
                hostAndPort.substring(0, colon), Integer.parseInt(hostAndPort.substring(colon + 1)));
    }

    private static RedisURI.Builder logIn(RedisURI.Builder server, @Nullable String user, @Nullable String password) {
        if (password == null || password.isBlank()) {
            return server;
        }
        return user == null || user.isBlank()
                ? server.withPassword(password.toCharArray())
                : server.withAuthentication(user, password);
    }
}
