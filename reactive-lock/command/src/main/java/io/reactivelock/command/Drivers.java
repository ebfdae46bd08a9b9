package io.reactivelock.command;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.RedisClusterURIUtil;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Opens backends and guards by URL. Each driver has its own nested class, so that the JVM loads no other driver. */
final class Drivers {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private Drivers() {}

    static Opened<LockBackend> backend(Address address, @Nullable String prefix) {
        return switch (address.scheme()) {
            case "redis", "rediss", "redis-sentinel", "rediss-sentinel" -> Redis.backend(address, prefix);
            case "redis-cluster", "rediss-cluster" -> Cluster.backend(address, prefix);
            case "postgresql", "postgres" -> Postgres.backend(withoutPrefix(address, prefix));
            case "mysql", "mariadb" -> MySql.backend(withoutPrefix(address, prefix));
            case "etcd", "etcds" -> Etcd.backend(address, prefix);
            case "zookeeper" -> ZooKeeper.backend(withoutPrefix(address, prefix));
            case "mongodb", "mongodb+srv" -> Mongo.backend(withoutPrefix(address, prefix));
            default ->
                throw Failure.usage("the store must be redis://, redis-sentinel://, redis-cluster://, postgresql://,"
                        + " mysql://, mariadb://, etcd://, zookeeper:// or mongodb://, but was " + address.scheme()
                        + "://");
        };
    }

    static Opened<FencingGuard> guard(Address address) {
        return switch (address.scheme()) {
            case "redis", "rediss", "redis-sentinel", "rediss-sentinel" -> Redis.guard(address);
            case "redis-cluster", "rediss-cluster" -> Cluster.guard(address);
            case "postgresql", "postgres" -> Postgres.guard(address);
            case "mysql", "mariadb" -> MySql.guard(address);
            default ->
                throw Failure.usage("the fence must be postgresql://, mysql://, mariadb://, redis://, redis-sentinel://"
                        + " or redis-cluster://, but was " + address.scheme() + "://");
        };
    }

    private static Address withoutPrefix(Address address, @Nullable String prefix) {
        if (prefix != null) {
            throw Failure.usage("only Redis and etcd have a key prefix, but the store is " + address);
        }
        return address;
    }

    private static Opened<LockBackend> withoutSchema(LockBackend backend) {
        return new Opened<>(backend, Mono.empty(), Mono.defer(backend::close));
    }

    private static final class Redis {
        static Opened<LockBackend> backend(Address address, @Nullable String prefix) {
            RedisLockBackend backend = RedisLockBackend.create(address.url());
            return withoutSchema(prefix == null ? backend : backend.keyPrefix(prefix));
        }

        static Opened<FencingGuard> guard(Address address) {
            RedisURI uri = RedisURI.create(address.url());
            uri.setTimeout(TIMEOUT);
            RedisClient client = RedisClient.create(uri);
            Mono<Void> close = Mono.fromFuture(() -> client.shutdownAsync(0, 2, TimeUnit.SECONDS));
            try {
                return new Opened<>(RedisFencingGuard.create(client.connect().reactive()), Mono.empty(), close);
            } catch (RuntimeException e) {
                close.block();
                throw e;
            }
        }
    }

    private static final class Cluster {
        static Opened<LockBackend> backend(Address address, @Nullable String prefix) {
            RedisClusterClient client = client(address);
            RedisLockBackend plain = RedisLockBackend.create(client);
            LockBackend backend = prefix == null ? plain : plain.keyPrefix(prefix);
            return new Opened<>(
                    backend, Mono.empty(), Mono.defer(backend::close).then(close(client)));
        }

        static Opened<FencingGuard> guard(Address address) {
            RedisClusterClient client = client(address);
            try {
                return new Opened<>(RedisFencingGuard.create(client.connect().reactive()), Mono.empty(), close(client));
            } catch (RuntimeException e) {
                close(client).block();
                throw e;
            }
        }

        private static RedisClusterClient client(Address address) {
            List<RedisURI> seeds =
                    RedisClusterURIUtil.toRedisURIs(URI.create(address.url().replaceFirst("-cluster", "")));
            seeds.forEach(seed -> seed.setTimeout(TIMEOUT));
            return RedisClusterClient.create(seeds);
        }

        private static Mono<Void> close(RedisClusterClient client) {
            return Mono.fromFuture(() -> client.shutdownAsync(0, 2, TimeUnit.SECONDS));
        }
    }

    private static final class Postgres {
        static Opened<LockBackend> backend(Address address) {
            ConnectionPool pool = Pools.open("postgresql", address);
            PostgresLockBackend backend = PostgresLockBackend.create(pool);
            return new Opened<>(
                    backend,
                    Mono.defer(backend::createSchema),
                    Mono.defer(backend::close).then(Mono.defer(pool::disposeLater)));
        }

        static Opened<FencingGuard> guard(Address address) {
            ConnectionPool pool = Pools.open("postgresql", address);
            R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
            return new Opened<>(guard, Mono.defer(guard::createSchema), Mono.defer(pool::disposeLater));
        }
    }

    /** Each scheme has its own driver, which takes the options that the users of that server know. */
    private static final class MySql {
        static Opened<LockBackend> backend(Address address) {
            ConnectionPool pool = pool(address);
            MySqlLockBackend backend = MySqlLockBackend.create(pool);
            return new Opened<>(
                    backend,
                    Mono.defer(backend::createSchema),
                    Mono.defer(backend::close).then(Mono.defer(pool::disposeLater)));
        }

        static Opened<FencingGuard> guard(Address address) {
            ConnectionPool pool = pool(address);
            R2dbcFencingGuard guard = MySqlFencingGuard.create(pool);
            return new Opened<>(guard, Mono.defer(guard::createSchema), Mono.defer(pool::disposeLater));
        }

        private static ConnectionPool pool(Address address) {
            if (address.path().length() < 2) {
                throw Failure.usage(
                        "the URL must name its database, as in " + address.scheme() + "://USER@HOST/DATABASE");
            }
            return Pools.open(address.scheme(), address);
        }
    }

    private static final class Pools {
        static ConnectionPool open(String driver, Address address) {
            if (address.user().isEmpty()) {
                throw Failure.usage("the URL must name its user, as in " + driver + "://USER@HOST/DATABASE");
            }
            String url =
                    "r2dbc:" + driver + address.url().substring(address.scheme().length());
            return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(url))
                    .initialSize(0)
                    .maxSize(4)
                    .maxIdleTime(Duration.ofMinutes(1))
                    .maxCreateConnectionTime(TIMEOUT)
                    .build());
        }
    }

    private static final class Etcd {
        static Opened<LockBackend> backend(Address address, @Nullable String prefix) {
            String protocol = address.scheme().equals("etcds") ? "https://" : "http://";
            EtcdLockBackend backend =
                    EtcdLockBackend.create(Arrays.stream(address.hosts().split(",", -1))
                            .map(host -> protocol + host)
                            .toArray(String[]::new));
            if (!address.login().isEmpty()) {
                backend = backend.credentials(address.user(), address.password());
            }
            return withoutSchema(prefix == null ? backend : backend.keyPrefix(prefix));
        }
    }

    private static final class ZooKeeper {
        static Opened<LockBackend> backend(Address address) {
            if (!address.login().isEmpty()) {
                throw Failure.usage("a ZooKeeper URL takes no login; configure SASL with RLOCK_JAVA_OPTIONS");
            }
            return withoutSchema(ZooKeeperLockBackend.create(address.hosts() + address.path()));
        }
    }

    private static final class Mongo {
        static Opened<LockBackend> backend(Address address) {
            return withoutSchema(MongoLockBackend.create(address.url()));
        }
    }
}
