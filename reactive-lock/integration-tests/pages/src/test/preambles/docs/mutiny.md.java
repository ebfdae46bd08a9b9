import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.SqlConnection;

abstract class Preamble {
    MutinyLockClient locks;
    MutinyFencingGuard guard;

    abstract Uni<Void> reserve(SqlConnection connection, String sku);

    abstract Uni<String> askSupplier(String sku);

    abstract Uni<Void> confirm(SqlConnection connection, String answer);
}
