package io.reactivelock.command.store;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.reactive.RedisAdvancedClusterReactiveCommands;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Translates an address for Lettuce: one server, Sentinel or a Cluster. */
public final class RedisDriver {
    /** The store repeats a slow attempt, on another seed if the first is silent. A guard connects once. */
    private static final Duration ATTEMPT = Duration.ofSeconds(10);

    private RedisDriver() {}

    static OpenStore<LockBackend> backend(Address address, @Nullable String prefix) {
        if (address.kind() == StoreKind.CLUSTER) {
            RedisClusterClient client = clusterClient(address, ATTEMPT);
            return backend(RedisLockBackend.create(client), prefix, close(client));
        }
        if (address.tls().isOn()) {
            RedisClient client = client(address, uri(address));
            return backend(RedisLockBackend.create(client), prefix, close(client));
        }
        return backend(RedisLockBackend.create(uri(address)), prefix, Mono.empty());
    }

    private static OpenStore<LockBackend> backend(RedisLockBackend plain, @Nullable String prefix, Mono<Void> close) {
        return OpenStore.withoutSchema(prefix == null ? plain : plain.keyPrefix(prefix), close);
    }

    static OpenStore<FencingGuard> guard(Address address) {
        if (address.kind() == StoreKind.CLUSTER) {
            RedisClusterClient client = clusterClient(address, FirstReplyWait.FOR_GUARD.time());
            return guard(
                    client,
                    () -> RedisFencingGuard.create(
                            client.connect().commands(RedisAdvancedClusterReactiveCommands.factory()),
                            OpenStore.GUARD_OPTIONS));
        }
        RedisClient client = client(address, withTimeout(uri(address), address, FirstReplyWait.FOR_GUARD.time()));
        return guard(
                client,
                () -> RedisFencingGuard.create(
                        client.connect().commands(RedisReactiveCommands.factory()), OpenStore.GUARD_OPTIONS));
    }

    private static OpenStore<FencingGuard> guard(AbstractRedisClient client, Supplier<FencingGuard> connect) {
        try {
            return new OpenStore<>(connect.get(), Mono.empty(), close(client));
        } catch (RuntimeException e) {
            close(client).block();
            throw e;
        }
    }

    private static RedisClient client(Address address, RedisURI uri) {
        ClientOptions options = ClientOptions.builder().sslOptions(ssl(address)).build();
        RedisClient client = RedisClient.create(uri);
        client.setOptions(options);
        return client;
    }

    private static RedisClusterClient clusterClient(Address address, Duration timeout) {
        if (database(address) != 0) {
            throw new IllegalArgumentException("a Cluster has only the database 0");
        }
        List<RedisURI> seeds = address.hosts().stream()
                .map(host -> complete(RedisURI.Builder.redis(host.name(), host.port()), address))
                .map(seed -> withTimeout(seed, address, timeout))
                .toList();
        ClusterClientOptions options =
                ClusterClientOptions.builder().sslOptions(ssl(address)).build();
        RedisClusterClient client = RedisClusterClient.create(seeds);
        client.setOptions(options);
        return client;
    }

    /** Sets the timeout, unless the address has its own. */
    private static RedisURI withTimeout(RedisURI uri, Address address, Duration timeout) {
        if (!address.parameters().containsKey("timeout")) {
            uri.setTimeout(timeout);
        }
        return uri;
    }

    private static SslOptions ssl(Address address) {
        return address.tls().isOn()
                ? SslOptions.builder()
                        .sslContext(Certificates.of(address.tls())::configure)
                        .build()
                : SslOptions.create();
    }

    public static RedisURI uri(Address address) {
        if (address.kind() == StoreKind.REDIS) {
            return complete(
                    RedisURI.Builder.redis(address.host().name(), address.host().port()), address);
        }
        String master = address.parameters().get("sentinelMasterId");
        if (master == null) {
            throw new IllegalArgumentException("the URL must name its master, as in redis-sentinel://HOST#MASTER");
        }
        RedisURI.Builder builder = RedisURI.builder();
        for (Address.Host host : address.hosts()) {
            builder.withSentinel(secure(RedisURI.Builder.redis(host.name(), host.port()), address.tls())
                    .build());
        }
        return complete(builder.withSentinelMasterId(master), address);
    }

    private static RedisURI complete(RedisURI.Builder builder, Address address) {
        if (!address.password().isEmpty() && address.user().isEmpty()) {
            builder.withPassword(address.password().toCharArray());
        } else if (!address.password().isEmpty()) {
            builder.withAuthentication(address.user(), address.password());
        }
        Map<String, String> parameters = address.parameters();
        Optional.ofNullable(parameters.get("clientName")).ifPresent(builder::withClientName);
        Optional.ofNullable(parameters.get("libraryName")).ifPresent(builder::withLibraryName);
        Optional.ofNullable(parameters.get("libraryVersion")).ifPresent(builder::withLibraryVersion);
        Optional.ofNullable(parameters.get("timeout")).map(RedisDriver::timeout).ifPresent(builder::withTimeout);
        return secure(builder, address.tls()).withDatabase(database(address)).build();
    }

    /** Lettuce's mode NONE would replace the trust manager of {@link Certificates}. */
    private static RedisURI.Builder secure(RedisURI.Builder builder, Tls tls) {
        return builder.withSsl(tls.isOn()).withVerifyPeer(tls.checksHost() ? SslVerifyMode.FULL : SslVerifyMode.CA);
    }

    private static Duration timeout(String text) {
        if (!text.matches("(?i)[0-9]{1,9}(ns|us|ms|s|m|h|d)?")) {
            throw new IllegalArgumentException("the parameter timeout must be a time, such as 10s");
        }
        return RedisURI.create("redis://localhost?timeout=" + text).getTimeout();
    }

    private static int database(Address address) {
        if (!address.database().matches("[0-9]{0,9}")) {
            throw new IllegalArgumentException("the database of Redis must be a number");
        }
        return Integer.parseInt("0" + address.database());
    }

    private static Mono<Void> close(AbstractRedisClient client) {
        return Mono.fromFuture(() -> client.shutdownAsync(0, 2, TimeUnit.SECONDS));
    }
}
