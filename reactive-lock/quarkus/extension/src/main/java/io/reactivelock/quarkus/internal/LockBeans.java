package io.reactivelock.quarkus.internal;

import io.lettuce.core.RedisURI;
import io.lettuce.core.StaticCredentialsProvider;
import io.quarkus.arc.ClientProxy;
import io.quarkus.arc.DefaultBean;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spi.LockBackend;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Shutdown;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/** The lock client and its parts. An application replaces any of these beans by producing its own. */
@Singleton
class LockBeans {
    private volatile @Nullable LockClient created;
    private volatile Mono<Void> schema = Mono.empty();

    /** Never falls back to another store, because instances that chose differently would not exclude each other. */
    @Produces
    @Singleton
    @DefaultBean
    LockBackend backend(Settings settings, Instance<DataSource> pools, Instance<LibrarySchema> schemas) {
        if (!settings.storesLocksInDatabase) {
            RedisLockBackend redis = settings.redisUrl.isEmpty()
                    ? RedisLockBackend.create(applicationRedis(settings))
                    : RedisLockBackend.create(settings.redisUrl);
            return settings.keyPrefix.isEmpty() ? redis : redis.keyPrefix(settings.keyPrefix);
        }
        schemas.forEach(LibrarySchema::activate);
        DataSource pool = defaultBean(pools, "reactive-lock.store=jdbc needs a default JDBC datasource");
        JdbcLockBackend jdbc = JdbcLockBackend.create(pool);
        Mono<Void> create =
                Publications.requireNone(pool, "reactive_lock", settings).then(jdbc.createSchema());
        schema = Mono.defer(() -> StartupChecks.probeLockSchema(jdbc))
                .onErrorResume(LockBeans::isPermanent, missing -> createSchema(create, settings, missing))
                .then(settings.initializesSchema ? upgradePermits(jdbc) : Mono.empty());
        return jdbc;
    }

    /** Creates the tables of the default backend if they are missing or outdated. It needs the backend to exist. */
    Mono<Void> prepareSchema() {
        return Mono.defer(() -> schema);
    }

    private static Mono<Void> createSchema(Mono<Void> create, Settings settings, Throwable missing) {
        return (settings.initializesSchema ? create : Mono.<Void>error(missing))
                .onErrorMap(
                        LockBeans::isPermanent,
                        e -> new IllegalStateException(
                                "The lock store cannot start: " + e.getMessage() + ". If its tables are missing or"
                                        + " outdated, run reactive_lock.sql as the owner of the schema",
                                e));
    }

    /** Does not fail startup, because most applications take no permits. A request for them reports the same cause. */
    private static Mono<Void> upgradePermits(JdbcLockBackend jdbc) {
        return StartupChecks.probePermitSchema(jdbc)
                .onErrorResume(LockBeans::isPermanent, outdated -> jdbc.createSchema())
                .doOnError(e -> Loggers.getLogger(LockBeans.class).warn("Permits may not work: " + e.getMessage()))
                .onErrorComplete();
    }

    private static boolean isPermanent(Throwable failure) {
        return failure instanceof LockBackendException store && store.kind() == LockBackendException.Kind.PERMANENT;
    }

    /** Rejects the settings that it cannot translate, because ignoring them could select another server or drop TLS. */
    static RedisURI applicationRedis(Settings settings) {
        Function<String, String> redis = name -> settings.get("quarkus.redis." + name, "");
        String host = redis.apply("hosts");
        if (host.isEmpty()) {
            throw new IllegalStateException(
                    "The locks have no store. Set reactive-lock.redis.url (or quarkus.redis.hosts, with the Redis extension),"
                            + " set reactive-lock.store=jdbc to keep them in the default datasource, or"
                            + " produce a LockBackend");
        }
        if (!host.matches("rediss?://[^,]+")
                || !Stream.of("client-type", "tls.enabled", "tls-configuration-name")
                        .map(redis)
                        .allMatch(value -> value.matches("(?i)|standalone|false"))) {
            throw new IllegalStateException("The locks can use quarkus.redis only for one standalone server without TLS"
                    + " settings. For Sentinel or TLS, set reactive-lock.redis.url. For Cluster,"
                    + " produce a LockBackend");
        }
        RedisURI uri = RedisURI.create(host);
        if (!host.contains("@") && !redis.apply("password").isEmpty()) {
            return RedisURI.builder(uri)
                    .withAuthentication(new StaticCredentialsProvider(
                            null, redis.apply("password").toCharArray()))
                    .build();
        }
        return uri;
    }

    /** Looks up a bean only on demand, so that an application that does not need it can do without. */
    static <T> T defaultBean(Instance<T> beans, String rule) {
        if (!beans.isResolvable()) {
            throw new IllegalStateException(rule);
        }
        return ClientProxy.unwrap(beans.get());
    }

    @Produces
    @DefaultBean
    LockClientOptions clientOptions() {
        return LockClientOptions.defaults();
    }

    @Produces
    @DefaultBean
    FencingGuardOptions guardOptions() {
        return FencingGuardOptions.defaults();
    }

    static FencingGuardOptions observed(FencingGuardOptions options, Instance<FencingGuardObserver> beans) {
        Stream<FencingGuardObserver> all = Stream.concat(Stream.of(options.observer()), beans.stream());
        return options.observer(FencingGuardObserver.all(all.toArray(FencingGuardObserver[]::new)));
    }

    @Produces
    @Singleton
    @DefaultBean
    LockClient client(LockBackend backend, LockClientOptions options, Instance<LockObserver> beans) {
        Stream<LockObserver> all = Stream.concat(Stream.of(options.observer()), beans.stream());
        LockClient client = LockClient.create(
                ClientProxy.unwrap(backend), options.observer(LockObserver.all(all.toArray(LockObserver[]::new))));
        created = client;
        return client;
    }

    @Produces
    @Singleton
    @DefaultBean
    MutinyLockClient mutinyClient(LockClient client) {
        return MutinyLockClient.create(client);
    }

    /** Follows the application's observers. A disposer could run after the datasource of the locks has closed. */
    void close(@Observes @Priority(Integer.MAX_VALUE) Shutdown event) {
        BlockingCalls.awaitUninterruptibly(Mono.justOrEmpty(created).flatMap(LockClient::close));
    }
}
