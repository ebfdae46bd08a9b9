package io.reactivelock.spring.internal.redis;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.resource.ClientResources;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Reads {@code spring.data.redis} and service connections as Spring Boot does, but needs only Lettuce. The starter does
 * not bring Spring Data Redis, because Boot would then move the application's caches to Redis.
 */
final class RedisSettings {
    private static final String PREFIX = "spring.data.redis";

    private final ConfigurableListableBeanFactory beans;
    private final Binder binder;

    /** Replaces the address and the SSL bundle of the properties. */
    private final Optional<RedisService> service;

    RedisSettings(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        this.binder = Binder.get(environment);
        this.service = RedisDetails.find(beans)
                .or(() -> Optional.ofNullable(
                        beans.getBeanProvider(RedisService.class).getIfAvailable()));
    }

    RedisAddress address() {
        return service.map(RedisService::address).orElseGet(() -> binder.bindOrCreate(PREFIX, RedisAddress.class));
    }

    Duration timeout() {
        return property("timeout", Duration.class).orElse(RedisURI.DEFAULT_TIMEOUT_DURATION);
    }

    Optional<String> clientName() {
        return text("client-name");
    }

    Optional<ClientResources> resources() {
        return Optional.ofNullable(beans.getBeanProvider(ClientResources.class).getIfUnique());
    }

    AbstractRedisClient createClient() {
        RedisAddress address = address();
        boolean usesTls = sslBundle() != null || text("url").orElse("").startsWith("rediss:");
        List<RedisURI> uris = address.uris(server -> {
            clientName().ifPresent(server::withClientName);
            return server.withSsl(usesTls).withTimeout(timeout());
        });
        if (address.isCluster()) {
            RedisClusterClient cluster = resources()
                    .map(shared -> RedisClusterClient.create(shared, uris))
                    .orElseGet(() -> RedisClusterClient.create(uris));
            cluster.setOptions(clusterOptions());
            return cluster;
        }
        RedisClient client = resources()
                .map(shared -> RedisClient.create(shared, uris.getFirst()))
                .orElseGet(() -> RedisClient.create(uris.getFirst()));
        client.setOptions(options());
        return client;
    }

    ClientOptions options() {
        ClientOptions.Builder options = ClientOptions.builder().timeoutOptions(TimeoutOptions.enabled());
        property("connect-timeout", Duration.class)
                .map(limit -> SocketOptions.builder().connectTimeout(limit).build())
                .ifPresent(options::socketOptions);
        Optional.ofNullable(sslBundle()).map(RedisSettings::sslOptions).ifPresent(options::sslOptions);
        return options.build();
    }

    private ClusterClientOptions clusterOptions() {
        var refresh = ClusterTopologyRefreshOptions.builder();
        property("lettuce.cluster.refresh.period", Duration.class).ifPresent(refresh::enablePeriodicRefresh);
        property("lettuce.cluster.refresh.dynamic-refresh-sources", Boolean.class)
                .ifPresent(refresh::dynamicRefreshSources);
        var options = ClusterClientOptions.builder(options()).topologyRefreshOptions(refresh.build());
        property("cluster.max-redirects", Integer.class).ifPresent(options::maxRedirects);
        return options.build();
    }

    private @Nullable SslBundle sslBundle() {
        if (service.isPresent()) {
            return service.get().sslBundle();
        }
        Optional<String> name = text("ssl.bundle");
        return property("ssl.enabled", Boolean.class).orElse(name.isPresent())
                ? name.map(bundle -> beans.getBean(SslBundles.class).getBundle(bundle))
                        .orElseGet(SslBundle::systemDefault)
                : null;
    }

    private static SslOptions sslOptions(SslBundle bundle) {
        SslOptions.Builder ssl = SslOptions.builder()
                .keyManager(bundle.getManagers().getKeyManagerFactory())
                .trustManager(bundle.getManagers().getTrustManagerFactory());
        Optional.ofNullable(bundle.getOptions().getCiphers()).ifPresent(ssl::cipherSuites);
        Optional.ofNullable(bundle.getOptions().getEnabledProtocols()).ifPresent(ssl::protocols);
        return ssl.build();
    }

    private Optional<String> text(String name) {
        return property(name, String.class).filter(StringUtils::hasText);
    }

    private <T> Optional<T> property(String name, Class<T> type) {
        return Optional.ofNullable(binder.bind(PREFIX + "." + name, type).orElse(null));
    }
}
