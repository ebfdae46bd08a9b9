package io.reactivelock.demo;

import io.r2dbc.spi.ConnectionFactoryOptions;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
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
                    + ". The command .ci/server " + store + " fetches one and prints its path.");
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
