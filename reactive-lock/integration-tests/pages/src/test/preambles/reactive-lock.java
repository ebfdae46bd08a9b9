import com.hazelcast.core.HazelcastInstance;
import io.lettuce.core.RedisClient;
import io.lettuce.core.cluster.RedisClusterClient;
import io.r2dbc.spi.ConnectionFactory;
import com.azure.storage.blob.BlobContainerAsyncClient;
import io.reactivelock.*;
import io.reactivelock.azureblob.BlobLockBackend;
import io.reactivelock.dynamodb.DynamoLockBackend;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.hazelcast.HazelcastLockBackend;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.memory.MemoryLockBackend;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.quorum.*;
import io.reactivelock.record.*;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.*;
import io.reactivelock.sqlserver.SqlServerLockBackend;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.testkit.*;
import io.reactivelock.testservers.*;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Function;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

abstract class Preamble {
    RedisClient redisClient;
    RedisServer redis;
    ConnectionFactory pool;
    BlobContainerAsyncClient container;
    LockClient locks;
    ZKClientConfig tls;
    HazelcastInstance hazelcast;
    RecordStore myStore;
    LockProfiles profiles;
    Order order;
    int slot;

    abstract Mono<Receipt> charge(Order order);

    abstract Mono<Receipt> neverEnding();

    abstract Mono<Duration> uptime();

    abstract void hold(LockClient locks);

    abstract void connect(RedisServer server);

    abstract void connect(PostgresServer server);

    abstract void connect(EtcdServer server);

    abstract void connect(String address);
}

record Order(String id) {}

record Receipt(String operation) {}

final class MyLockBackend extends DelegatingLockBackend {
    MyLockBackend(String server) {
        super(InMemoryLockBackend.create());
    }
}

final class MyAdapterAsSubject implements LockSubject {
    private final LockSubject adapter;

    MyAdapterAsSubject(LockBackend backend, LockClientOptions options) {
        adapter = LockSubject.of(LockClient.create(backend, options));
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return adapter.tryAcquire(request);
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return adapter.acquire(request);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<T>> work) {
        return adapter.withLock(request, work);
    }

    @Override
    public Mono<Void> close() {
        return adapter.close();
    }
}
