import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.redis.RedisLockBackend;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.mutiny.sqlclient.SqlConnection;

abstract class Preamble {
    MutinyLockClient locks;
    MutinyFencingGuard guard;
    Order order;

    abstract Uni<Integer> sell(String sku);

    abstract Uni<Receipt> charge(Order order);

    abstract Uni<Void> reserve(SqlConnection connection, String sku);

    abstract Uni<String> askSupplier(String sku);

    abstract Uni<Void> confirm(SqlConnection connection, String answer);
}

record Order(String id) {}

record Receipt(String operation) {}
