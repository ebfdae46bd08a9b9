import io.quarkus.scheduler.Scheduled;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.redis.RedisLockBackend;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.SqlConnection;
import jakarta.transaction.Transactional;

abstract class Preamble {
    MutinyLockClient locks;
    MutinyFencingGuard guard;
    FencedSessions sessions;
    String sku;
    Object order;

    /** Stands for the entity on Hibernate ORM. The page's own class uses Hibernate Reactive. */
    static class Item {
        int sold;

        static native <T> T findById(Object id);
    }

    abstract Uni<String> charge(Object order);

    abstract void saveReport();

    abstract Uni<Integer> sellOne(String sku);

    abstract Uni<Void> reserve(SqlConnection connection, String sku);

    abstract Uni<String> askSupplier(String sku);

    abstract Uni<Void> confirm(SqlConnection connection, String answer);
}
