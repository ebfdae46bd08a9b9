import io.reactivelock.*;
import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

abstract class Preamble {
    LockClient locks;
    LockRequest request;
    Orders repository;

    abstract Mono<Order> work(Lease lease);

    abstract Order blockingWork();
}

record Order(String id) {}

interface Orders {
    Mono<Order> load(String id);

    Mono<Order> save(Order order);
}
