package io.reactivelock.speed.freecycle;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.hazelcast.HazelcastLockBackend;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.quorum.QuorumLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.Pools;
import io.reactivelock.speed.harness.TrialServers;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import reactor.core.publisher.Mono;

/** The lock stores whose servers can run on this machine. SQL databases use R2DBC, unless the name says JDBC. */
public enum Store {
    REDIS,
    QUORUM,
    POSTGRESQL,
    POSTGRESQL_JDBC,
    MYSQL,
    MYSQL_JDBC,
    MARIADB,
    MARIADB_JDBC,
    ETCD,
    ZOOKEEPER,
    KUBERNETES,
    MONGODB,
    HAZELCAST;

    /** Returns a backend with default options. Its servers and pools are closed at the end of the trial. */
    LockBackend open(TrialServers servers) {
        return switch (this) {
            case REDIS -> RedisLockBackend.create(servers.redis());
            case QUORUM ->
                QuorumLockBackend.of(
                        RedisLockBackend.create(servers.startRedis()),
                        RedisLockBackend.create(servers.startRedis()),
                        RedisLockBackend.create(servers.startRedis()));
            case POSTGRESQL -> postgres(r2dbcPool(servers, servers.postgres()));
            case POSTGRESQL_JDBC -> jdbc(servers, servers.postgres());
            case MYSQL -> mySql(r2dbcPool(servers, servers.mySql(MySqlFlavour.MYSQL)));
            case MYSQL_JDBC -> jdbc(servers, servers.mySql(MySqlFlavour.MYSQL));
            case MARIADB -> mySql(r2dbcPool(servers, servers.mySql(MySqlFlavour.MARIADB)));
            case MARIADB_JDBC -> jdbc(servers, servers.mySql(MySqlFlavour.MARIADB));
            case ETCD -> EtcdLockBackend.create(servers.etcd());
            case ZOOKEEPER -> ZooKeeperLockBackend.create(servers.zooKeeper());
            case KUBERNETES -> kubernetes(servers.closeLater(KubernetesServer.start(), KubernetesServer::close));
            case MONGODB -> MongoLockBackend.create(servers.mongoDb());
            case HAZELCAST -> HazelcastLockBackend.create(servers.hazelcast().client());
        };
    }

    /** Opens the first connection now, because a cold driver on a busy machine can miss the backend's time limit. */
    private static ConnectionPool r2dbcPool(TrialServers servers, String url) {
        ConnectionPool pool =
                servers.closeLater(Pools.r2dbc(url), opened -> opened.close().block());
        pool.create().flatMap(first -> Mono.from(first.close())).block();
        return pool;
    }

    private static LockBackend postgres(ConnectionPool pool) {
        PostgresLockBackend backend = PostgresLockBackend.create(pool);
        backend.createSchema().block();
        return backend;
    }

    private static LockBackend mySql(ConnectionPool pool) {
        MySqlLockBackend backend = MySqlLockBackend.create(pool);
        backend.createSchema().block();
        return backend;
    }

    private static LockBackend jdbc(TrialServers servers, String url) {
        JdbcLockBackend backend = JdbcLockBackend.create(servers.closeLater(Pools.jdbc(url), HikariDataSource::close));
        backend.createSchema().block();
        return backend;
    }

    private static LockBackend kubernetes(KubernetesServer server) {
        return KubernetesLockBackend.builder()
                .url(server.url())
                .namespace(server.newNamespace())
                .caFile(server.caFile())
                .tokenFile(server.tokenFile())
                .build();
    }
}
