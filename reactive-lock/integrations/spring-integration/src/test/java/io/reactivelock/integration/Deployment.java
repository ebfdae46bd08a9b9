package io.reactivelock.integration;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import reactor.core.publisher.Mono;

/** Two instances with one kind of registry, and a view of their store. The first is behind a proxy. */
final class Deployment implements AutoCloseable {
    enum Kind {
        JDBC,
        REDIS,
        OURS_ON_POSTGRES,
        OURS_ON_REDIS
    }

    /** One application. Its shutdown closes the beans of the registry, and waits for no thread. */
    record Instance(RenewableLockRegistry<DistributedLock> registry, Runnable shutdown) {}

    final TcpProxy network;
    final Instance instance;
    final Instance rival;

    private final String prefix = UUID.randomUUID().toString();
    private final Kind kind;
    private final Servers servers;
    private final JdbcTemplate sql;
    private final StringRedisTemplate redis;

    Deployment(Kind kind, Servers servers, StringRedisTemplate redis) {
        this.kind = kind;
        this.servers = servers;
        this.redis = redis;
        sql = new JdbcTemplate(servers.jdbc);
        String host = isOnRedis()
                ? RedisServer.shared().host()
                : PostgresServer.shared().host();
        int port = isOnRedis()
                ? RedisServer.shared().port()
                : PostgresServer.shared().port();
        network = TcpProxy.to(host, port);
        instance = start(network.host(), network.port());
        rival = start(host, port);
    }

    private boolean isOnRedis() {
        return kind == Kind.REDIS || kind == Kind.OURS_ON_REDIS;
    }

    private Instance start(String host, int port) {
        return switch (kind) {
            case JDBC -> onJdbc(host + ":" + port);
            case REDIS -> onRedis(host, port);
            case OURS_ON_POSTGRES -> onPostgres(host + ":" + port);
            case OURS_ON_REDIS -> ours(RedisLockBackend.create("redis://" + host + ":" + port), Mono.empty());
        };
    }

    private Instance onJdbc(String address) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(servers.jdbc.getJdbcUrl().replaceFirst("//[^/]+", "//" + address));
        pool.setUsername(servers.jdbc.getUsername());
        pool.setPassword(servers.jdbc.getPassword());
        pool.setMinimumIdle(0);
        pool.setMaximumPoolSize(2);
        pool.setConnectionTimeout(PATIENCE.toMillis());
        DefaultLockRepository repository = new DefaultLockRepository(pool);
        repository.setRegion(prefix);
        repository.setTransactionManager(new JdbcTransactionManager(pool));
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();
        return new Instance(new JdbcLockRegistry(repository, PATIENCE), pool::close);
    }

    private Instance onRedis(String host, int port) {
        LettuceConnectionFactory factory = new LettuceConnectionFactory(new RedisStandaloneConfiguration(host, port));
        factory.afterPropertiesSet();
        RedisLockRegistry registry = new RedisLockRegistry(factory, prefix, PATIENCE);
        return new Instance(registry, () -> {
            registry.destroy();
            factory.destroy();
        });
    }

    private Instance onPostgres(String address) {
        PostgresServer server = PostgresServer.shared();
        ConnectionPool pool = (ConnectionPool) ConnectionFactories.get("r2dbc:pool:postgresql://" + server.username()
                + ":" + server.password() + "@" + address + "/" + server.database() + "?initialSize=0&maxSize=2");
        return ours(PostgresLockBackend.create(pool).replyTimeout(PATIENCE), Mono.defer(pool::close));
    }

    /** Turns renewal off, as in Spring's registries. */
    private Instance ours(LockBackend backend, Mono<Void> closePool) {
        LockClient locks =
                LockClient.create(backend, LockClientOptions.defaults().disposeTimeout(Duration.ofMillis(200)));
        LockRequest template =
                LockRequest.of(prefix).leaseTime(PATIENCE).waitTime(PATIENCE).withoutRenewal();
        return new Instance(
                LeaseLockRegistry.create(locks, template),
                () -> locks.close().then(closePool).block(PATIENCE));
    }

    private String rows() {
        return kind == Kind.JDBC
                ? " FROM int_lock WHERE region = '" + prefix + "'"
                : " FROM public.reactive_lock WHERE name LIKE '" + prefix + "%'";
    }

    private Set<String> keys() {
        return redis.keys("*" + prefix + "*");
    }

    /** Returns how long the store keeps the only lock. */
    Duration timeLeft() {
        if (isOnRedis()) {
            Duration key = Duration.ofSeconds(redis.getExpire(keys().iterator().next()));
            return kind == Kind.REDIS ? key : key.minusHours(1); // the retention
        }
        String left = kind == Kind.JDBC ? "expired_after - timezone('UTC', now())" : "held_until - now()";
        return Duration.ofSeconds(number("SELECT extract(epoch FROM " + left + ")::bigint" + rows()));
    }

    /** Counts the rows, or the keys without an expiry. */
    long keptForever() {
        return isOnRedis()
                ? keys().stream().filter(key -> redis.getExpire(key) == -1).count()
                : number("SELECT count(*)" + rows());
    }

    private long number(String query) {
        return Objects.requireNonNull(sql.queryForObject(query, Long.class));
    }

    void loseKeys() {
        if (isOnRedis()) {
            redis.delete(keys());
        } else {
            sql.update("DELETE" + rows());
        }
    }

    @Override
    public void close() {
        instance.shutdown().run();
        rival.shutdown().run();
        network.close();
    }
}
