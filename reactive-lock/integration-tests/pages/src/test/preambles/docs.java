import static java.nio.charset.StandardCharsets.UTF_8;

import com.hazelcast.core.HazelcastInstance;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.grpc.ManagedChannel;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.*;
import io.reactivelock.dynamodb.DynamoLockBackend;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.fencing.*;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.*;
import io.reactivelock.hazelcast.HazelcastLockBackend;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.quorum.*;
import io.reactivelock.record.*;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.*;
import io.reactivelock.testkit.*;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.time.Duration;
import java.util.*;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.bson.Document;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

// the reader's objects for Redis, PostgreSQL and Reactor
abstract class Preamble {
    RedisClient redisClient;
    StatefulRedisConnection<String, String> connection;
    StatefulRedisConnection<String, String> renewals;
    StatefulRedisPubSubConnection<String, String> pubSub;
    ConnectionFactory pool;
    ZKClientConfig tls;
    List<ManagedChannel> channels;
    MongoCollection<Document> collection;
    HazelcastInstance hazelcast;
    DynamoDbAsyncClient dynamoClient;
    RecordStore myStore;

    LockClient locks;
    LockRequest request;
    R2dbcFencingGuard guard;
    FencingToken token;

    String id;
    Orders repository;
    Mono<Order> other;
    Scheduler scheduler;

    abstract Mono<Order> charge(Order order);

    abstract Mono<Order> work(Lease lease);

    abstract Order blockingWork();

    abstract Mono<Long> stock(Connection connection, int item);

    abstract Mono<Long> sell(Connection connection, int item, long left);

    abstract Mono<Void> debit(Connection connection);

    abstract Mono<Receipt> log(Connection connection);

    abstract Mono<Receipt> readReceipt(String operation);
}

record Order(String id) {}

record Receipt(String operation) {}

interface Orders {
    Mono<Order> load(String id);

    Mono<Order> save(Order order);
}

final class MyLockBackend extends DelegatingLockBackend {
    MyLockBackend(String server) {
        super(InMemoryLockBackend.create());
    }
}
