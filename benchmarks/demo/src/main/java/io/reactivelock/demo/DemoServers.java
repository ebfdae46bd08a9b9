package io.reactivelock.demo;

import io.r2dbc.spi.ConnectionFactoryOptions;
import io.reactivelock.hazelcast.HazelcastLockBackend;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.HazelcastCluster;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.MongoServer;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The servers of one run, with a schema and Redis keys that are unique to the run. The methods block; only the
 * command's main thread calls them.
 *
 * @param setting the connection settings for the workers
 * @param database the stock and the sales log
 * @param locks description of the lock server, or null if the locks are in the stock database
 * @param stock description of the stock database
 */
record DemoServers(
        ModeRun.Setting setting,
        ShopDatabase database,
        @Nullable String locks,
        String stock) {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private record Server(String uri, String description, boolean named) {}

    /**
     * Connects to the user's servers, and starts the missing ones.
     *
     * @param locks the lock store
     * @param redisUri the value of {@code --redis}, or null
     * @param postgresUrl the value of {@code --postgres}, or null
     * @param resources closes the servers, and removes the run's data from the user's servers
     */
    static DemoServers open(
            LockStore locks, @Nullable String redisUri, @Nullable String postgresUrl, Resources resources) {
        if (locks != LockStore.REDIS && redisUri != null) {
            throw new DemoException("--redis requires --locks=redis, but --locks was " + locks + ".");
        }
        if ((locks == LockStore.MYSQL || locks == LockStore.MARIADB) && postgresUrl != null) {
            throw new DemoException(
                    "--postgres cannot be combined with --locks=" + locks + ", which also holds the stock.");
        }
        String id = UUID.randomUUID().toString().substring(0, 8);
        String run = "benchmarks-demo:" + id;
        String schema = "reactive_lock_demo_" + id;

        // Connect to the user's servers first, so that a wrong address fails fast.
        Optional<Server> namedRedis = Optional.ofNullable(redisUri).map(uri -> named(uri, run, resources));
        Optional<Server> namedPostgres = Optional.ofNullable(postgresUrl).map(url -> named(url, schema));
        Optional<Server> lockServer = switch (locks) {
            case REDIS -> namedRedis.or(() -> Optional.of(embeddedRedis(resources)));
            case ETCD -> Optional.of(etcd(resources));
            case ZOOKEEPER -> Optional.of(zooKeeper(resources));
            case KUBERNETES -> Optional.of(kubernetes(resources));
            case MONGODB -> Optional.of(mongo(resources));
            case HAZELCAST -> Optional.of(hazelcast(resources));
            case QUORUM -> Optional.of(quorum(resources));
            case POSTGRES, MYSQL, MARIADB -> Optional.empty();
        };
        Server stock = switch (locks) {
            case MYSQL -> mySql(locks, MySqlFlavour.MYSQL, resources);
            case MARIADB -> mySql(locks, MySqlFlavour.MARIADB, resources);
            default -> namedPostgres.orElseGet(() -> embeddedPostgres(resources));
        };

        ShopDatabase database = new ShopDatabase(DemoDatabase.open(stock.uri(), schema), schema);
        resources.open(() -> (AutoCloseable)
                () -> await((stock.named() ? database.drop() : Mono.<Void>empty()).then(database.close())));
        await(database.create());
        return new DemoServers(
                new ModeRun.Setting(lockServer.map(Server::uri).orElse(null), stock.uri(), schema, run),
                database,
                lockServer.map(Server::description).orElse(null),
                stock.description());
    }

    private static Server named(String uri, String run, Resources resources) {
        NamedRedis redis = NamedRedis.connect(uri);
        resources.open(() -> (AutoCloseable) () -> {
            redis.deleteKeysOf(run);
            redis.close();
        });
        return new Server(uri, redis.description(), true);
    }

    private static Server named(String url, String schema) {
        ConnectionFactoryOptions options = parse(url);
        String address = options.getValue(ConnectionFactoryOptions.HOST) + ":"
                + Optional.ofNullable(options.getValue(ConnectionFactoryOptions.PORT))
                        .orElse(5432);
        ShopDatabase database = new ShopDatabase(DemoDatabase.open(url, schema), schema);
        String version = await(database.version()
                .onErrorMap(failure -> new DemoException(
                        "PostgreSQL at " + address + " cannot be used: " + DemoFailures.reason(failure) + ".", failure))
                .delayUntil(known -> database.close()));
        return new Server(url, "PostgreSQL " + version + ", external, " + address, true);
    }

    private static ConnectionFactoryOptions parse(String url) {
        try {
            ConnectionFactoryOptions options = ConnectionFactoryOptions.parse(url);
            if ("postgresql".equals(options.getValue(ConnectionFactoryOptions.DRIVER))
                    && options.hasOption(ConnectionFactoryOptions.HOST)) {
                return options;
            }
            throw new IllegalArgumentException("not a PostgreSQL URL");
        } catch (IllegalArgumentException e) {
            throw new DemoException(
                    "--postgres must be an R2DBC URL such as r2dbc:postgresql://user:password@host:5432/database.", e);
        }
    }

    private static Server embeddedRedis(Resources resources) {
        RedisServer server = resources.open(
                () -> start("Redis", "to use a running server, pass --redis=redis://HOST:6379", RedisServer::start));
        return new Server(server.uri(), server.description(), false);
    }

    private static Server etcd(Resources resources) {
        EtcdServer.missingExecutable().ifPresent(reason -> {
            throw new DemoException("etcd cannot be started: " + reason + ".");
        });
        EtcdServer server = resources.open(() -> start("etcd", "try --locks=redis", EtcdServer::start));
        return new Server(server.uri(), server.description(), false);
    }

    private static Server kubernetes(Resources resources) {
        KubernetesServer.missing().ifPresent(reason -> {
            throw new DemoException("Kubernetes cannot be started: " + reason + ".");
        });
        KubernetesServer server =
                resources.open(() -> start("Kubernetes", "try --locks=redis", KubernetesServer::start));
        String uri = Session.KUBERNETES
                + String.join(
                        ",",
                        server.url(),
                        server.newNamespace(),
                        server.caFile().toString(),
                        server.tokenFile().toString());
        return new Server(uri, "kube-apiserver, embedded, " + server.url(), false);
    }

    private static Server quorum(Resources resources) {
        List<Server> servers =
                Stream.generate(() -> embeddedRedis(resources)).limit(3).toList();
        return new Server(
                servers.stream().map(Server::uri).collect(Collectors.joining(",", Session.QUORUM, "")),
                servers.stream().map(Server::description).collect(Collectors.joining("; ")),
                false);
    }

    /** Starts ZooKeeper with a short tick, so that a paused process loses its locks quickly. */
    private static Server zooKeeper(Resources resources) {
        ZooKeeperEnsemble server = resources.open(() ->
                start("ZooKeeper", "try --locks=redis", () -> ZooKeeperEnsemble.start(1, Map.of("tickTime", "100"))));
        return new Server(
                Session.ZOOKEEPER + server.connectString(), "ZooKeeper, embedded, " + server.connectString(), false);
    }

    private static Server mongo(Resources resources) {
        MongoServer server = resources.open(() -> start("MongoDB", "try --locks=redis", MongoServer::start));
        return new Server(server.connectionString(), server.description(), false);
    }

    private static Server hazelcast(Resources resources) {
        HazelcastCluster cluster =
                resources.open(() -> start("Hazelcast", "try --locks=redis", () -> HazelcastCluster.start(3)));
        // Create the CP group of the locks in advance, because that takes longer than a lease time.
        HazelcastLockBackend.create(cluster.members().get(0)).ping().block(TIMEOUT);
        return new Server(HazelcastLocks.uri(cluster), "Hazelcast, three members, embedded", false);
    }

    private static Server embeddedPostgres(Resources resources) {
        PostgresServer server = resources.open(() -> start(
                "PostgreSQL",
                "to use a running server, pass --postgres=r2dbc:postgresql://USER:PASSWORD@HOST/DATABASE",
                PostgresServer::start));
        return new Server(server.r2dbcUrl(), server.description(), false);
    }

    private static Server mySql(LockStore store, MySqlFlavour flavour, Resources resources) {
        flavour.missingExecutable().ifPresent(reason -> {
            throw new DemoException("The server for --locks=" + store + " cannot be started: " + reason
                    + ". The script .ci/" + store + " fetches one and prints its path.");
        });
        MySqlServer server =
                resources.open(() -> start("database", "try --locks=postgres", () -> MySqlServer.start(flavour)));
        return new Server(server.newDatabase().r2dbcMariadbUrl(), server.description(), false);
    }

    private static <T> T start(String server, String advice, Supplier<T> start) {
        try {
            return start.get();
        } catch (RuntimeException e) {
            throw new DemoException(
                    "The embedded " + server + " failed to start: " + DemoFailures.reason(e) + "; " + advice + ".", e);
        }
    }

    private static <T> @Nullable T await(Mono<T> result) {
        return result.timeout(
                        TIMEOUT,
                        Mono.error(() -> new DemoException(
                                "The database did not reply within " + TIMEOUT.toSeconds() + " seconds.")))
                .block();
    }
}
