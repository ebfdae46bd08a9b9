import io.quarkus.scheduler.Scheduled;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import jakarta.transaction.Transactional;

abstract class Preamble {
    MutinyLockClient locks;
    MutinyFencingGuard guard;
    FencedSessions sessions;
    Warehouse warehouse;
    String sku;

    abstract void saveReport();

    abstract Uni<Integer> sellOne(String sku);
}

interface Warehouse {
    Uni<Void> ship(String sku, FencingToken token);
}
