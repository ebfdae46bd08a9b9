package io.reactivelock.generated.surroundings;

import io.lettuce.core.RedisClient;
import io.reactivelock.generated.Patience;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The servers that all sites share. They are dedicated, because a site creates logins without a password. */
final class Servers implements AutoCloseable {
    private final RedisClient redis = RedisClient.create(RedisServer.shared().uri());
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
    private @Nullable PostgresServer postgres;
    private @Nullable MySqlServer mariaDb;
    private @Nullable MySqlServer replica;

    RedisClient redis() {
        return redis;
    }

    Vertx vertx() {
        return vertx;
    }

    synchronized PostgresServer postgres() {
        if (postgres == null) {
            postgres = PostgresServer.start(Map.of("max_connections", "1000"));
        }
        return postgres;
    }

    synchronized MySqlServer mariaDb() {
        if (mariaDb == null) {
            mariaDb = MySqlServer.start(
                    MySqlFlavour.MARIADB, "--max-connections=1000", "--skip-name-resolve", "--userstat");
        }
        return mariaDb;
    }

    /** Returns a read-only MariaDB that receives nothing from {@link #mariaDb()}, like a replica that lags. */
    synchronized MySqlServer replica() {
        if (replica == null) {
            replica = MySqlServer.start(MySqlFlavour.MARIADB, "--read-only", "--server-id=2");
        }
        return replica;
    }

    @Override
    public synchronized void close() {
        Patience.await("the end of Vert.x", vertx.close());
        redis.shutdown();
        if (postgres != null) {
            postgres.close();
        }
        Stream.concat(Stream.ofNullable(mariaDb), Stream.ofNullable(replica)).forEach(MySqlServer::close);
    }
}
