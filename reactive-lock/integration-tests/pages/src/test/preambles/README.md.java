import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spring.*;
import io.reactivelock.vertx.VertxLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import org.springframework.scheduling.annotation.*;
import org.springframework.transaction.annotation.*;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

abstract class Preamble {
    Shelf shelf;
    Order order;
    String sql;
    ConnectionFactory connectionFactory;
    LockClient locks;
    VertxLockClient vertxLocks;
    VertxFencingGuard vertxGuard;
    MutinyLockClient mutinyLocks;
    MutinyFencingGuard mutinyGuard;

    abstract Mono<Receipt> pay(Order order);
}

record Order(String id) {}

record Receipt(String operation) {}
